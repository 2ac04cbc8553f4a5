package screen

import "strings"

// columnGap separates the columns of a table.
const columnGap = 2

// minColumn is how narrow a column may become, in characters, so that a table fits.
const minColumn = 12

// Table aligns cells in columns. It breaks the lines of those that are too long for the screen.
type Table struct{ rows [][]string }

// Add adds a row. All rows have the same number of cells.
func (t *Table) Add(cells ...string) { t.rows = append(t.rows, cells) }

// Layout returns the table for a screen. Each line ends with a line feed.
func (t *Table) Layout(s Screen) string { return strings.Join(t.Rows(s), "") }

// Rows is Layout with one text for each row, which may have several lines.
func (t *Table) Rows(s Screen) (rows []string) {
	if len(t.rows) == 0 {
		return nil
	}
	widths := t.columnWidths(s)
	for _, row := range t.rows {
		b := &strings.Builder{}
		cells := make([][]string, len(row)) // lines of each cell
		height := 1
		for i, cell := range row {
			limit := 0
			if s.Width > 0 {
				limit = widths[i]
			}
			cells[i] = wrap(cell, indentOf(cell), limit)
			height = max(height, len(cells[i]))
		}
		for line := range height {
			b.WriteString(layoutLine(cells, widths, line))
			b.WriteByte('\n')
		}
		rows = append(rows, b.String())
	}
	return rows
}

// layoutLine joins one line of all cells.
func layoutLine(cells [][]string, widths []int, line int) string {
	b := &strings.Builder{}
	for i, lines := range cells {
		text := ""
		if line < len(lines) {
			text = lines[line]
		}
		b.WriteString(text)
		if i < len(cells)-1 {
			b.WriteString(strings.Repeat(" ", max(0, widths[i]-width(text))+columnGap))
		}
	}
	if line > 0 {
		return strings.TrimRight(b.String(), " ")
	}
	return b.String()
}

// columnWidths makes the widest columns narrower until the table fits, or until their longest words do not.
func (t *Table) columnWidths(s Screen) []int {
	widths := make([]int, len(t.rows[0]))
	longestWords := make([]int, len(widths))
	for _, row := range t.rows {
		for i, cell := range row {
			widths[i] = max(widths[i], width(cell))
			for _, word := range strings.FieldsFunc(cell, func(r rune) bool { return r == ' ' || r == '/' }) {
				longestWords[i] = max(longestWords[i], len(indentOf(cell))+width(word)+1)
			}
		}
	}
	if s.Width <= 0 {
		return widths
	}
	total := columnGap * (len(widths) - 1)
	for _, w := range widths {
		total += w
	}
	for ; total > s.Width; total-- {
		widest := -1
		for i, w := range widths {
			isWidest := widest < 0 || w > widths[widest]
			if w > max(minColumn, longestWords[i]) && isWidest {
				widest = i
			}
		}
		if widest < 0 {
			break
		}
		widths[widest]--
	}
	return widths
}
