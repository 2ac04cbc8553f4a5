package check

import (
	"reflect"
	"strings"
)

// NameLimits gives each limit in the settings the name of its key, such as "wal fsync p99" for wal_fsync_p99. So
// people see beside a measured value which setting limits it. Limits that are switched off stay as they are.
func NameLimits(s Settings) { nameLimits("", reflect.ValueOf(s).Elem()) }

func nameLimits(key string, v reflect.Value) {
	if v.IsZero() { // a limit that is switched off, a nil pointer, or a block without limits
		return
	}
	name := strings.ReplaceAll(key, "_", " ")
	switch limit := v.Addr().Interface().(type) {
	case *Count:
		limit.name = name
	case *Minimum:
		limit.name = name
	case *Ratio:
		limit.name = name
	case *Latency:
		limit.name = name
	case *Remaining:
		limit.name = name
	default:
		nameLimitsWithin(key, v)
	}
}

func nameLimitsWithin(key string, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		nameLimits(key, v.Elem())
	case reflect.Slice:
		for i := range v.Len() {
			nameLimits(key, v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() {
				key, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
				if key == "" {
					key = strings.ToLower(field.Name)
				}
				nameLimits(key, v.Field(i))
			}
		}
	}
}
