package plaintext

import "testing"

func TestDecode(t *testing.T) {
	for name, c := range map[string]struct {
		content, want string
		encoding      Encoding
	}{
		"clean":                    {"a: é\nb", "a: é\nb", UTF8},
		"empty":                    {"", "", UTF8},
		"Windows line endings":     {"a\r\n\r\nb\r\n", "a\n\nb\n", UTF8},
		"a carriage return inside": {"a\rb\n", "a\rb\n", UTF8},
		"only carriage returns":    {"a\r\rb\r", "a\n\nb\n", UTF8},
		"byte order mark":          {"\xEF\xBB\xBFa\r\nb", "a\nb", UTF8WithMark},
		"only a byte order mark":   {"\xEF\xBB\xBF", "", UTF8WithMark},
		"Windows PowerShell":       {"\xFF\xFEa\x00\xE9\x00\r\x00\n\x00", "aé\n", UTF16},
		"a character of two units": {"\xFF\xFE\x3D\xD8\x00\xDE", "😀", UTF16},
		"big-endian":               {"\xFE\xFF\x00a\x00\r\x00\n", "a\n", UTF16},
		"half a character":         {"\xFF\xFEa\x00b", "a", UTF16},
		"binary":                   {"0\x82\r\n\x00", "0\x82\r\n\x00", UTF8},
		"not UTF-8":                {"caf\xE9\r\n", "caf\xE9\n", UTF8},
	} {
		t.Run(name, func(t *testing.T) {
			if got := string(Decode([]byte(c.content))); got != c.want {
				t.Errorf("text %q, want %q", got, c.want)
			}
			if got := EncodingOf([]byte(c.content)); got != c.encoding {
				t.Errorf("encoding %q, want %q", got, c.encoding)
			}
		})
	}
}
