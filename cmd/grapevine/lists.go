package main

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/prometheus/common/model"
	"github.com/spf13/pflag"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/namelist"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
)

// parseListOrOne reads the entries into which a text was split. If one of them is invalid, the text is no list but a
// single value that contains separators, such as a URL with a space in its path.
func parseListOrOne[T any](whole string, entries []string, parse func(string) (T, error)) (values []T, _ error) {
	for _, entry := range entries {
		value, entryErr := parse(entry)
		if entryErr == nil {
			values = append(values, value)
			continue
		}
		if single, err := parse(whole); err == nil {
			return []T{single}, nil
		}
		return nil, entryErr
	}
	return values, nil
}

// namesFlag makes a flag take a list of names, and lets it be repeated.
func namesFlag(flags *pflag.FlagSet, target *[]string, split func(string) []string, name, usage string) {
	parsedFlag(flags, name, "", usage, func(list string) error {
		*target = append(*target, split(list)...)
		return nil
	})
}

// splitHosts returns each host or host:port in a list. It also accepts URLs.
func splitHosts(list string) (hosts []string) {
	for _, host := range namelist.SplitNodes(list) {
		if _, address, isURL := strings.Cut(host, "://"); isURL {
			host, _, _ = strings.Cut(address, "/")
		}
		if host != "" {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// labelsFlag makes a flag take NAME=VALUE or a list of these, and lets it be repeated.
func labelsFlag(flags *pflag.FlagSet, target *model.LabelSet, name, usage string) {
	*target = model.LabelSet{}
	parsedFlag(flags, name, "", usage, func(list string) error {
		labels, err := parseListOrOne(list, splitLabels(list), parseLabel)
		for _, label := range labels {
			(*target)[label.Name] = label.Value
		}
		return err
	})
}

// splitLabels splits "cluster=paris,env=test". Other texts, such as "owner=cn=a,ou=b", are one label.
func splitLabels(list string) []string {
	parts := strings.FieldsFunc(list, namelist.IsSeparator)
	isNoLabel := func(part string) bool { return strings.Count(part, "=") != 1 }
	if len(parts) < 2 || slices.ContainsFunc(parts, isNoLabel) {
		return []string{list}
	}
	return parts
}

func parseLabel(written string) (model.LabelPair, error) {
	name, value, ok := strings.Cut(written, "=")
	if !ok || !model.LegacyValidation.IsValidLabelName(name) {
		return model.LabelPair{}, fmt.Errorf("%q is not a label such as cluster=paris", written)
	}
	return model.LabelPair{Name: model.LabelName(name), Value: model.LabelValue(value)}, nil
}

// urlsFlag makes a flag take a list of URLs, and lets it be repeated. A list may have several lines, and comments.
func urlsFlag[T any](flags *pflag.FlagSet, target *[]T, parse func(string) (T, error), name, usage string) {
	parsedFlag(flags, name, "", usage, func(list string) error {
		if list == "" {
			return errNoURL
		}
		lines := strings.Split(string(plaintext.Decode([]byte(list))), "\n")
		for i, line := range lines {
			urls, err := parseListOrOne(strings.TrimSpace(line), splitURLs(line), parse)
			if err != nil && len(lines) > 1 {
				return fmt.Errorf("line %d: %w", i+1, err)
			}
			if err != nil {
				return err
			}
			*target = append(*target, urls...)
		}
		return nil
	})
}

// urlSeparator does not match a comma within a URL, as in ?tags=a,b.
var urlSeparator = lazy.MustCompile(`[,;]+(\s|$|[a-zA-Z+]+://)`)

// splitURLs returns the URLs of one line. Spaces, commas and semicolons separate them.
func splitURLs(line string) []string {
	return strings.Fields(urlSeparator.ReplaceAllString(namelist.WithoutComments(line), " $1"))
}

// agentAddress matches one entry in a list of agents. A comma in a password separates nothing.
var agentAddress = lazy.MustCompile(`(\w+://[^/\s]*@)?[^,;\s]+`)

// parseAgentURLs reads a list of agents that are separated by commas, semicolons or spaces.
func parseAgentURLs(list string) ([]*url.URL, error) {
	entries := agentAddress.FindAllString(namelist.WithoutComments(list), -1)
	if len(entries) == 0 {
		return nil, errNoURL
	}
	return parseListOrOne(list, entries, parseAgentURL)
}
