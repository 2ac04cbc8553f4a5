package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// Tokens is an API server that refuses the tokens of service accounts.
const Tokens Name = "tokens"

// The forms of Tokens.
const (
	RefusedTokens Form = "refused-tokens" // while the certificate of the kubelet is accepted
)

// TokensKind declares Tokens.
var TokensKind = &Kind{
	Name:      Tokens,
	Title:     "Tokens of service accounts are refused",
	Area:      ControlPlaneArea,
	Level:     Cluster,
	Global:    true,
	Reasons:   []Form{RefusedTokens},
	ChangedBy: []Thing{APIServerSetup},
	Logs:      []Log{{Program: distro.APIServer, Topics: []string{"token"}}},
	StepsFor:  []Form{RefusedTokens},
	Steps: []Step{
		{On: Server, Text: "Restore the earlier key and issuer of service accounts on each API server. To keep new ones, add the old ones with a second --service-account-key-file or --service-account-issuer"},
		{On: Server, Text: "Restart the API server, which reads key and issuer at its start", Command: "{restart kube-apiserver}"},
		{Text: "If the old key is lost, delete the pods that use the API, kube-proxy and the CNI plugin first, so that they get new tokens"},
	},
}
