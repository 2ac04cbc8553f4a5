package main

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestDockerLoadsAndRemovesTheImage(t *testing.T) {
	dockerd := real.NeedDockerd(t, real.DockerdOptions{Host: real.NeedHost(t)})
	standInSSH(t, "DOCKER_HOST=unix://"+dockerd.Socket+` sh -c "$2"`)
	nodes := []corev1.Node{newNode("n1", corev1.ConditionTrue)}
	nodes[0].Status.NodeInfo.ContainerRuntimeVersion = "docker://28.0.1"
	built := smallImages(t, "a")
	try.Must(t, loadImages(t.Context(), nil, nodes, built, "ssh"))
	_, err := dockerd.Docker(t.Context(), "tag", "localhost/grapevine:"+built.tag, "localhost/grapevine:1")
	try.Must(t, err)
	removeImages(t.Context(), nodes, "ssh")
	left, err := dockerd.Docker(t.Context(), "images", "--format={{.Tag}}")
	if strings.TrimSpace(left) != "1" {
		t.Errorf("only the tag 1 should be left: %q, %v", left, err)
	}
}
