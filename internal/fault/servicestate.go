package fault

// ServiceState is why a service of systemd does not work, as systemd knows it.
type ServiceState string

// The states. A service that runs has none.
const (
	ServiceStopped  ServiceState = "stopped"  // it was stopped, or has not been started
	ServiceFails    ServiceState = "fails"    // it has exited by itself, and may be restarted again and again
	ServiceStarting ServiceState = "starting" // its process runs, but has not reported that it is ready
)

// What results say about the service that runs a faulty program on the node that reports them.
const (
	ServiceBlank      Blank = "SERVICE" // such as k3s-agent
	ServiceStateBlank Blank = "SERVICESTATE"
)

// Service returns the service that runs the program of a result, and its state. Both are empty if it runs, or if that is not known.
func (n Names) Service() (name string, state ServiceState) {
	state = ServiceState(n[ServiceStateBlank])
	if state.Text() == "" {
		return "", ""
	}
	return n[ServiceBlank], state
}

// Text continues a sentence that begins with the name of the service. It is empty for a state that is not known.
func (s ServiceState) Text() string {
	switch s {
	case ServiceStopped:
		return "is stopped"
	case ServiceFails:
		return "has failed"
	case ServiceStarting:
		return "does not finish starting"
	}
	return ""
}
