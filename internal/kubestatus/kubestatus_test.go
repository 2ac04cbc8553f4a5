package kubestatus

import "testing"

func TestPullFailures(t *testing.T) {
	type kind struct{ isPull, isDownload bool }
	for reason, want := range map[string]kind{
		"ErrImagePull":              {true, true},
		"ImagePullBackOff":          {true, true},
		"RegistryUnavailable":       {true, true},
		"ErrImageNeverPull":         {true, false},
		"InvalidImageName":          {true, false},
		"ImageInspectError":         {true, false},
		"SignatureValidationFailed": {true, false},
		"ContainerCreating":         {},
		"CrashLoopBackOff":          {},
	} {
		if got := (kind{IsPullFailure(reason), IsDownloadFailure(reason)}); got != want {
			t.Errorf("%s: %+v", reason, got)
		}
	}
}
