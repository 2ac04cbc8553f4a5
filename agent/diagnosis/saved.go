package diagnosis

// CompleteLegacy completes the problems of a status that an earlier version has saved.
func (s *Status) CompleteLegacy() {
	for i := range s.Problems {
		s.Problems[i].CompleteLegacy(s.Problems[i].Node, s.Time)
	}
}

// groupKey tells groups apart, as the history does.
type groupKey struct{ id, check, subject string }

// savedHistories returns the history of each group of a saved incident. Only the agent that has saved it knows them.
func (s *Status) savedHistories() map[groupKey][]Span {
	histories := map[groupKey][]Span{}
	for _, g := range s.Groups() {
		histories[groupKey{g.ID, g.Check, g.Subject}] = g.History
	}
	return histories
}

func (s *Status) restoreHistories(histories map[groupKey][]Span) {
	for _, g := range s.Groups() {
		g.History = histories[groupKey{g.ID, g.Check, g.Subject}]
	}
}
