package etcd

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// fakeMember responds to requests for its status, and requires a user for all others.
type fakeMember struct {
	etcdserverpb.UnimplementedMaintenanceServer
	etcdserverpb.UnimplementedKVServer

	status *etcdserverpb.StatusResponse // nil: that requires a user, too
}

func (f *fakeMember) Status(context.Context, *etcdserverpb.StatusRequest) (*etcdserverpb.StatusResponse, error) {
	if f.status == nil {
		return nil, rpctypes.ErrGRPCPermissionDenied
	}
	return f.status, nil
}

func (f *fakeMember) Range(context.Context, *etcdserverpb.RangeRequest) (*etcdserverpb.RangeResponse, error) {
	return nil, rpctypes.ErrGRPCUserEmpty
}

// start returns the address of the member, and settings with which it is checked.
func (f *fakeMember) start(t *testing.T) (string, *settings) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	try.Must(t, err)
	server := grpc.NewServer()
	etcdserverpb.RegisterMaintenanceServer(server, f)
	etcdserverpb.RegisterKVServer(server, f)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, metricsText(1, 0, 0))
	}))
	t.Cleanup(exporter.Close)
	host := listener.Addr().String()
	s := patientSettings(new(real.Etcd), nil)
	s.Endpoints = []check.URL{check.URL("http://" + host)}
	s.MetricsURLs = []check.URL{check.URL(exporter.URL)}
	return host, s
}

func TestStatusThatRequiresAUser(t *testing.T) {
	host, s := new(fakeMember).start(t)
	got := checktest.Start(t, s, checktest.Env()).Run(t)
	got.Expect(host, health.Unknown, "requires a user for its status")
	got.Has(1, "etcd_up", host)
}

// etcd raises this alarm for the whole cluster.
func TestAlarmWithoutMember(t *testing.T) {
	host, s := (&fakeMember{status: &etcdserverpb.StatusResponse{
		Header: &etcdserverpb.ResponseHeader{MemberId: 1},
		Leader: 1,
		Errors: []string{"alarm:CORRUPT "},
	}}).start(t)
	got := checktest.Start(t, s, checktest.Env()).Run(t)
	got.Expect(host, health.Critical, "has the alarm CORRUPT: the data of the members differ")
	got.Has(1, "alarm_active", host, "", "CORRUPT")
}

// A read that had only the rest of the time does not prove that reads fail.
func TestReadWithoutAnswer(t *testing.T) {
	for name, test := range map[string]struct {
		statusTook, readTook time.Duration
		want                 string
	}{
		"after a fast status": {10 * time.Millisecond, 1790 * time.Millisecond, "fails to read a key: no answer within 1.79 s"},
		"after a slow status": {1790 * time.Millisecond, 10 * time.Millisecond, "is slow: it took 1.79 s to give its status"},
	} {
		t.Run(name, func(t *testing.T) {
			m := &member{host: "one:2379"}
			m.answers = answers{statusTook: test.statusTook, readTook: test.readTook, readErr: context.DeadlineExceeded}
			got := checktest.Of(func(_ context.Context, r *check.Report) error {
				new(checker).judgeRead(r, r.About(m.host, "etcd member one"), m)
				return nil
			}, time.Minute).Run(t)
			got.Expect(m.host, health.Critical, test.want)
		})
	}
}

// A member that was started while its peer was dead exports nothing about the peer.
func TestPeerThatWasNeverReached(t *testing.T) {
	list := []*etcdserverpb.Member{{ID: 1, Name: "one"}, {ID: 2, Name: "two"}}
	m := &member{host: "one:2379", id: 1}
	m.list = list
	m.exported.walFsync = new(dto.Histogram)
	c := &checker{members: []*member{m}}
	m.known = make(knownMembers)
	m.known.add(list)
	got := checktest.Of(func(_ context.Context, r *check.Report) error {
		c.judgeMembership(r)
		return nil
	}, time.Minute).Run(t)
	got.Expect("members", health.Warning, "has members that do not reach each other: one does not reach two")
}

// A slow handshake leaves no time for the status. The reason has the time of both.
func TestTimeoutAfterSlowHandshake(t *testing.T) {
	host, _ := new(fakeMember).start(t)
	m, err := newMember("http://"+host, "", probe.TLSFiles{})
	try.Must(t, err)
	m.prepare()
	m.connect(t.Context())
	t.Cleanup(m.close)
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	m.queryStatus(ctx, time.Now().Add(-time.Minute))
	var seconds float64
	if _, err := fmt.Sscanf(m.why, "no answer within %f s", &seconds); err != nil || seconds < 60 {
		t.Errorf("the reason is %q", m.why)
	}
}
