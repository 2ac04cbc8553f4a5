package exposition

import (
	"bytes"
	"math"
	"strconv"
)

// digits is the text of an integer below 1000.
type digits struct {
	text   [3]byte
	length uint8
}

// smallIntegers has the texts of the integers below 1000.
var smallIntegers = func() (all [1000]digits) {
	for i := range all {
		all[i].length = uint8(copy(all[i].text[:], strconv.Itoa(i)))
	}
	return all
}()

// threeDigits has the same texts with leading zeros.
var threeDigits = func() (all [1000][3]byte) {
	for i := range all {
		copy(all[i][:], strconv.Itoa(1000 + i)[1:])
	}
	return all
}()

// appendValue appends a value. Most are small integers or have few decimals, and
// those take a third of the time that strconv needs.
func appendValue(dst []byte, v float64) []byte {
	negativeZero := v == 0 && math.Signbit(v)
	if i := int64(v); float64(i) == v && math.Abs(v) < 1e15 && !negativeZero {
		return appendInteger(dst, i)
	}
	if v >= 1e-4 && v < 1e6 {
		// With nine decimals it has at most 15 digits, which a float64 holds exactly.
		billionths := int64(v*1e9 + 0.5)
		if float64(billionths)/1e9 == v {
			dst = appendInteger(dst, billionths/1e9)
			return appendDecimals(dst, billionths%1e9)
		}
	}
	return strconv.AppendFloat(dst, v, 'g', -1, 64)
}

// appendDecimals appends the point and up to nine decimals. billionths is more than 0, and less than a billion.
func appendDecimals(dst []byte, billionths int64) []byte {
	dst = append(dst, '.')
	dst = append(dst, threeDigits[billionths/1e6][:]...)
	dst = append(dst, threeDigits[billionths/1e3%1e3][:]...)
	dst = append(dst, threeDigits[billionths%1e3][:]...)
	return bytes.TrimRight(dst, "0")
}

func appendInteger(dst []byte, i int64) []byte {
	if i < 0 || i >= int64(len(smallIntegers)) {
		return strconv.AppendInt(dst, i, 10)
	}
	// Appending three bytes and dropping some is faster than appending a slice.
	d := &smallIntegers[i]
	return append(dst, d.text[0], d.text[1], d.text[2])[:len(dst)+int(d.length)]
}
