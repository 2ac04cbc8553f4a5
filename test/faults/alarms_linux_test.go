package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

const (
	webhookAddress = machine.GatewayAddress + ":8000"
	webhookURL     = "http://" + webhookAddress + "/"
)

// startWebhook receives the messages of the agents at webhookURL.
func (c *cluster) startWebhook(t *testing.T) *real.Inbox {
	inbox := &real.Inbox{}
	c.serveAtGateway(t, webhookAddress, inbox)
	return inbox
}

// serveAtGateway runs a server that the nodes reach, until the end of the test.
func (c *cluster) serveAtGateway(t *testing.T, address string, handler http.Handler) {
	var listener net.Listener
	try.Must(t, c.Site.Gateway.Do(func() (err error) {
		listener, err = net.Listen("tcp", address)
		return err
	}))
	server := &http.Server{Handler: handler}
	go func() { _ = server.Serve(listener) }() // ends with Close
	t.Cleanup(func() { try.Must(t, server.Close()) })
}

// criticalMessages returns the critical alerts that fire, in the form of problems.
func criticalMessages(notifications []real.Notification) []sighting {
	var all []sighting
	for _, notification := range notifications {
		for _, alert := range notification.Alerts {
			if alert.Status != "firing" || alert.Labels["severity"] != "critical" {
				continue
			}
			problem := fmt.Sprintf("%s|%s|%s critical: %s %s (%s to %s)", alert.Labels["node"], alert.Labels["check"], alert.Labels["subject"],
				alert.Annotations["summary"], alert.Annotations["description"], alert.Labels["alertname"], notification.Receiver)
			all = append(all, sighting{problem: problem, time: alert.StartsAt})
		}
	}
	return all
}

// watchConditions reads the conditions of the nodes until stop is called. That returns those of the agents that were false.
func (c *cluster) watchConditions(ctx context.Context) (stop func() []sighting) {
	ctx, cancel := context.WithCancel(ctx)
	result := make(chan []sighting, 1)
	go func() {
		var all []sighting
		for ; ctx.Err() == nil; time.Sleep(2 * time.Second) {
			nodes, err := c.listNodes(ctx)
			if err != nil {
				continue // a busy API server: a false condition lasts longer
			}
			for _, condition := range falseConditions(nodes) {
				if !slices.ContainsFunc(all, func(s sighting) bool { return s.problem == condition.problem }) {
					all = append(all, condition)
				}
			}
		}
		result <- all
	}()
	return func() []sighting {
		cancel()
		return <-result
	}
}

func (c *cluster) listNodes(ctx context.Context) ([]corev1.Node, error) {
	output, err := c.Node(c.first).Type(ctx, "kubectl get nodes --output=json")
	if err != nil {
		return nil, err
	}
	var list corev1.NodeList
	err = json.Unmarshal([]byte(output), &list)
	return list.Items, err
}

// falseConditions returns those of the agents, such as StorageReady, in the form of problems.
func falseConditions(nodes []corev1.Node) []sighting {
	var all []sighting
	for _, node := range nodes {
		for _, condition := range node.Status.Conditions {
			isOfAgent := condition.Type != corev1.NodeReady && strings.HasSuffix(string(condition.Type), "Ready")
			if isOfAgent && condition.Status == corev1.ConditionFalse {
				problem := fmt.Sprintf("%s|condition|%s critical: %s", node.Name, condition.Type, condition.Message)
				all = append(all, sighting{problem: problem, time: condition.LastTransitionTime.Time})
			}
		}
	}
	return all
}

func TestCriticalMessages(t *testing.T) {
	const message = `{"receiver": "grapevine", "alerts": [
		{"status": "firing", "labels": {"severity": "warning", "node": "node-1"}},
		{"status": "resolved", "labels": {"severity": "critical", "node": "node-2"}},
		{"status": "firing", "startsAt": "2026-11-21T02:14:07Z",
		 "labels": {"alertname": "GrapevineCause", "severity": "critical", "node": "cp-1", "check": "disk", "subject": "/"},
		 "annotations": {"summary": "The disk is slow.", "description": "It needs 2 s"}}]}`
	var notification real.Notification
	try.Must(t, json.Unmarshal([]byte(message), &notification))
	want := []sighting{{
		problem: "cp-1|disk|/ critical: The disk is slow. It needs 2 s (GrapevineCause to grapevine)",
		time:    time.Date(2026, 11, 21, 2, 14, 7, 0, time.UTC),
	}}
	if got := criticalMessages([]real.Notification{notification}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFalseConditions(t *testing.T) {
	node := corev1.Node{Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{
		{Type: corev1.NodeReady, Status: corev1.ConditionFalse},
		{Type: corev1.NodeDiskPressure, Status: corev1.ConditionFalse},
		{Type: "StorageReady", Status: corev1.ConditionTrue},
		{Type: "NetworkingReady", Status: corev1.ConditionFalse, Message: "no Service works"},
	}}}
	node.Name = "node-1"
	want := []sighting{{problem: "node-1|condition|NetworkingReady critical: no Service works"}}
	if got := falseConditions([]corev1.Node{node}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
