package etcd

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// patientSettings returns settings for a cluster, with limits that a busy test machine does not reach.
// Without TLS, pki is nil.
func patientSettings(cluster *real.Etcd, pki *real.PKI) *settings {
	s := Check.Settings().(*settings)
	s.Timing = check.Every(time.Minute, 20*time.Second)
	for _, e := range cluster.Endpoints() {
		s.Endpoints = append(s.Endpoints, check.URL(e))
	}
	if pki != nil {
		s.CAFile = check.Path(pki.CAFile())
		s.CertFile = check.Path(cluster.ClientCert.CertFile)
		s.KeyFile = check.Path(cluster.ClientCert.KeyFile)
	}
	long := check.Latency{Warning: time.Minute}
	s.Thresholds.ReadLatency = long
	s.Thresholds.WALFsyncP99 = long
	s.Thresholds.BackendCommitP99 = long
	return s
}

// newTestClient returns a client that is closed at the end of the test.
func newTestClient(t *testing.T, cluster *real.Etcd, pki *real.PKI) *clientv3.Client {
	t.Helper()
	conf, err := probe.TLSFiles{CA: pki.CAFile(), Cert: cluster.ClientCert.CertFile, Key: cluster.ClientCert.KeyFile}.Config()
	try.Must(t, err)
	client, err := clientv3.New(clientv3.Config{Endpoints: cluster.Endpoints(), TLS: conf, Logger: zap.NewNop(), DialTimeout: 10 * time.Second})
	try.Must(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// hosts returns the endpoints of the members as host:port.
func hosts(cluster *real.Etcd) []string {
	var all []string
	for _, m := range cluster.Members {
		all = append(all, hostOf(m.ClientURL))
	}
	return all
}

func hostOf(url string) string {
	_, host, _ := strings.Cut(url, "://")
	return host
}

func TestCluster(t *testing.T) {
	pki, err := real.NewPKI(t.TempDir(), "etcd-ca")
	try.Must(t, err)
	cluster := real.NeedEtcd(t, real.EtcdOptions{Members: 3, PKI: pki})
	t.Run("healthy", func(t *testing.T) { testHealthy(t, cluster, pki) })
	t.Run("wrong settings", func(t *testing.T) { testWrongSettings(t, cluster, pki) })

	// From here on requests hang.
	s := patientSettings(cluster, pki)
	s.Timing = Check.Settings().Schedule()
	c := checktest.Start(t, s, checktest.Env())
	t.Run("leader hangs", func(t *testing.T) { testLeaderHangs(t, cluster, c) })
	t.Run("quorum lost", func(t *testing.T) { testQuorumLost(t, cluster, c) })
}

func testHealthy(t *testing.T, cluster *real.Etcd, pki *real.PKI) {
	c := checktest.Start(t, patientSettings(cluster, pki), checktest.Env())
	c.Healthy(t)
	client := newTestClient(t, cluster, pki)
	go func() { // as Kubernetes does all the time
		for ; t.Context().Err() == nil; time.Sleep(20 * time.Millisecond) {
			_, _ = client.Put(t.Context(), "lease", time.Now().String())
		}
	}()
	hosts := hosts(cluster)
	got := c.Until(t, "writes are measured", func(s checktest.Seen) bool {
		_, ok := s.Value("wal_fsync_p99_seconds", hosts[0])
		return ok
	})
	leaders := 0.0
	for i, host := range hosts {
		leader, _ := got.Value("is_leader", host)
		leaders += leader
		got.Has(1, "etcd_up", host)
		got.Has(1, "has_leader", host)
		got.Has(3, "etcd_members", host)
		got.Has(1, "read_success", host)
		got.Has(1, "peer_contact", hosts[(i+1)%3], cluster.Members[i].Name)
		for _, name := range []string{"database_size_bytes", "database_in_use_bytes", "database_quota_bytes"} {
			if v, _ := got.Value(name, host); v <= 0 {
				t.Errorf("%s of %s: %v", name, host, v)
			}
		}
	}
	if leaders != 1 {
		t.Errorf("%v leaders", leaders)
	}
}

// testWrongSettings checks one endpoint, with one mistake in the settings at a time.
func testWrongSettings(t *testing.T, cluster *real.Etcd, pki *real.PKI) {
	otherPKI, err := real.NewPKI(t.TempDir(), "other-ca")
	try.Must(t, err)
	otherCert, err := otherPKI.Issue("stranger", real.CertOptions{Client: true})
	try.Must(t, err)
	member := cluster.Members[0]
	for _, test := range []struct {
		name   string
		change func(*settings)
		status health.Status
		reason []string
	}{
		{
			"no client certificate",
			func(s *settings) { s.CertFile, s.KeyFile = "", "" },
			health.Unknown, []string{"rejects the client certificate"},
		},
		{
			"client certificate of another CA",
			func(s *settings) {
				s.CertFile = check.Path(otherCert.CertFile)
				s.KeyFile = check.Path(otherCert.KeyFile)
			},
			health.Unknown, []string{"rejects the client certificate"},
		},
		{
			"wrong CA",
			func(s *settings) { s.CAFile = check.Path(otherPKI.CAFile()) },
			health.Critical, []string{"does not respond: ", "certificate signed by unknown authority"},
		},
		{
			"http to an https port",
			func(s *settings) { s.Endpoints[0] = check.URL("http://" + hostOf(member.ClientURL)) },
			health.Critical, []string{"does not respond: "},
		},
		{
			"https to an http port",
			func(s *settings) { s.Endpoints[0] = check.URL("https://" + hostOf(member.MetricsURL)) },
			health.Critical, []string{"does not respond: ", "does not look like a TLS handshake"},
		},
		{
			"wrong URL of the metrics",
			func(s *settings) { s.MetricsURLs = []check.URL{check.URL(member.MetricsURL + "/nowhere")} },
			health.Unknown, []string{"does not export its disk latency", "404", "set metrics_urls"},
		},
		{
			"right URL of the metrics",
			func(s *settings) { s.MetricsURLs = []check.URL{check.URL(member.MetricsURL)} },
			health.OK, nil,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := patientSettings(cluster, pki)
			s.Endpoints = s.Endpoints[:1]
			test.change(s)
			got := checktest.Start(t, s, checktest.Env()).Run(t)
			t.Log(got.Expect(hostOf(string(s.Endpoints[0])), test.status, test.reason...).Reason)
		})
	}
}

func testLeaderHangs(t *testing.T, cluster *real.Etcd, c *checktest.Checker) {
	hosts := hosts(cluster)
	leader := slices.IndexFunc(hosts, func(host string) bool {
		v, _ := c.Run(t).Value("is_leader", host)
		return v == 1
	})
	try.Must(t, cluster.Members[leader].Pause())
	defer func() { try.Must(t, cluster.Members[leader].Resume()) }()
	got := c.Until(t, "the others have a new leader", func(s checktest.Seen) bool {
		for i, host := range hosts {
			changes, _ := s.Value("recent_leader_changes", host)
			if i != leader && (!s.Is(host, health.OK) || changes == 0) {
				return false
			}
		}
		return s.Is(hosts[leader], health.Critical, "TLS handshake")
	})
	about := "etcd member " + cluster.Members[leader].Name + " at " + hosts[leader]
	t.Log(got.Expect(hosts[leader], health.Critical, about+" does not respond: no answer within").Reason)
	try.Must(t, cluster.Members[leader].Resume())
	c.Healthy(t)
}

func testQuorumLost(t *testing.T, cluster *real.Etcd, c *checktest.Checker) {
	hosts := hosts(cluster)
	try.Must(t, cluster.Members[1].Kill())
	try.Must(t, cluster.Members[2].Kill())
	got := c.Await(t, hosts[0], health.Critical, "has no leader: writes and consistent reads fail")
	v := got.Verdict(hosts[0])
	if f := v.Findings[0]; len(f.Blamed) != 1 || f.Short() != "has no leader" || f.Fault != fault.EtcdQuorumKind.Name {
		t.Errorf("findings %+v", v.Findings)
	}
	got.Expect(hosts[2], health.Critical, "does not respond: connection refused")
	got.Expect("members", health.Warning, "has members that do not reach each other: "+cluster.Members[0].Name+" does not reach "+cluster.Members[1].Name)
	states := health.EtcdStates(factsOf(got))
	if len(states) != 3 {
		t.Errorf("the states are %+v", states)
	}
	for _, state := range states {
		if state.Responds != (state.Endpoint == hosts[0]) || len(state.Voters) != 3 || state.HasLeader || state.Reads {
			t.Errorf("%+v", state)
		}
	}
	got.Has(0, "has_leader", hosts[0])
	got.Has(0, "read_success", hosts[0])
}

func TestRenewedClientCertificate(t *testing.T) {
	pki, err := real.NewPKI(t.TempDir(), "etcd-ca")
	try.Must(t, err)
	cluster := real.NeedEtcd(t, real.EtcdOptions{PKI: pki})
	host := hosts(cluster)[0]
	c := checktest.Start(t, patientSettings(cluster, pki), checktest.Env())
	now := time.Now()
	c.Now = func() time.Time { return now }
	c.Run(t).Expect(host, health.OK)
	try.Must(t, os.Remove(cluster.ClientCert.KeyFile))
	c.Run(t).Expect(host, health.OK) // the connection is still open
	now = now.Add(reconnectEvery)
	c.Run(t).Expect(host, health.Unknown, "cannot be checked: client certificate")
	_, err = pki.Issue("etcd-client", real.CertOptions{Client: true})
	try.Must(t, err)
	c.Run(t).Expect(host, health.OK)
}

func TestMemberThatNeverStarts(t *testing.T) {
	pki, err := real.NewPKI(t.TempDir(), "etcd-ca")
	try.Must(t, err)
	cluster := real.NeedEtcd(t, real.EtcdOptions{PKI: pki})
	c := checktest.Start(t, patientSettings(cluster, pki), checktest.Env())
	now := time.Now()
	c.Now = func() time.Time { return now }
	_, err = newTestClient(t, cluster, pki).MemberAddAsLearner(t.Context(), []string{"http://127.0.0.1:1"})
	try.Must(t, err)
	c.Run(t).Expect("members", health.OK)
	now = now.Add(startupAllowance)
	got := c.Run(t)
	got.Expect("members", health.Warning, "has a member that has never started: 127.0.0.1:1")
	got.Has(1, "etcd_members", hosts(cluster)[0]) // learners do not vote
}

func TestAlarm(t *testing.T) {
	pki, err := real.NewPKI(t.TempDir(), "etcd-ca")
	try.Must(t, err)
	cluster := real.NeedEtcd(t, real.EtcdOptions{PKI: pki})
	host := hosts(cluster)[0]
	maintenance := etcdserverpb.NewMaintenanceClient(newTestClient(t, cluster, pki).ActiveConnection())
	status, err := maintenance.Status(t.Context(), &etcdserverpb.StatusRequest{})
	try.Must(t, err)
	_, err = maintenance.Alarm(t.Context(), &etcdserverpb.AlarmRequest{
		Action:   etcdserverpb.AlarmRequest_ACTIVATE,
		MemberID: status.GetHeader().GetMemberId(),
		Alarm:    etcdserverpb.AlarmType_NOSPACE,
	})
	try.Must(t, err)
	got := checktest.Start(t, patientSettings(cluster, pki), checktest.Env()).Run(t)
	got.Expect(host, health.Critical, "has the alarm NOSPACE: of member etcd-0, the cluster rejects writes")
	got.Has(1, "alarm_active", host, "etcd-0", "NOSPACE")
}

// A member that requires users rejects the read, which shows that it works.
func TestAuthenticationEnabled(t *testing.T) {
	pki, err := real.NewPKI(t.TempDir(), "etcd-ca")
	try.Must(t, err)
	cluster := real.NeedEtcd(t, real.EtcdOptions{PKI: pki})
	client := newTestClient(t, cluster, pki)
	_, err = client.UserAdd(t.Context(), "root", "secret")
	try.Must(t, err)
	_, err = client.UserGrantRole(t.Context(), "root", "root")
	try.Must(t, err)
	status, err := client.Status(t.Context(), cluster.Members[0].ClientURL)
	try.Must(t, err)
	_, err = client.AuthEnable(t.Context())
	try.Must(t, err)
	host := hosts(cluster)[0]
	c := checktest.Start(t, patientSettings(cluster, pki), checktest.Env())
	got := c.Run(t)
	got.Expect(host, health.OK)
	for _, metric := range []string{"read_success", "has_leader", "is_leader", "etcd_members"} {
		got.Has(1, metric, host)
	}

	asRoot := *cluster
	asRoot.ClientCert, err = pki.Issue("root", real.CertOptions{Client: true})
	try.Must(t, err)
	maintenance := etcdserverpb.NewMaintenanceClient(newTestClient(t, &asRoot, pki).ActiveConnection())
	setAlarm := func(action etcdserverpb.AlarmRequest_AlarmAction) {
		_, err := maintenance.Alarm(t.Context(), &etcdserverpb.AlarmRequest{Action: action, MemberID: status.Header.GetMemberId(), Alarm: etcdserverpb.AlarmType_NOSPACE})
		try.Must(t, err)
	}
	setAlarm(etcdserverpb.AlarmRequest_ACTIVATE)
	c.Run(t).Expect(host, health.Critical, "has the alarm NOSPACE", "rejects writes")
	setAlarm(etcdserverpb.AlarmRequest_DEACTIVATE)
	c.Run(t).Expect(host, health.OK)
}
