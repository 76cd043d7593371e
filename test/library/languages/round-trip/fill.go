package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"time"

	definitions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/client-go/kubernetes/scheme"
)

// A value for each type that has its own JSON encoding.
var encoded = []any{
	metav1.NewTime(time.Unix(1_000_000_000, 0)),
	metav1.NewMicroTime(time.Unix(1_000_000_000, 1000)),
	resource.MustParse("5Mi"),
	intstr.FromString("text"),
	runtime.RawExtension{Raw: []byte(`{"a":1}`)},
	definitions.JSON{Raw: []byte(`1`)},
	definitions.JSONSchemaPropsOrBool{Allows: true},
	definitions.JSONSchemaPropsOrArray{Schema: &definitions.JSONSchemaProps{Type: "string"}},
	definitions.JSONSchemaPropsOrStringArray{Property: []string{"a"}},
}

func filled(kind schema.GroupVersionKind) map[string]any {
	object := must(scheme.Scheme.New(kind))
	count := 0
	fill(reflect.ValueOf(object).Elem(), nil, &count)
	object.GetObjectKind().SetGroupVersionKind(kind)
	var binary bytes.Buffer
	check(protobuf.NewSerializer(scheme.Scheme, scheme.Scheme).Encode(object, &binary))
	return map[string]any{"json": object, "protobuf": binary.Bytes()}
}

// fill gives each string and number its own value, so that two swapped fields show. A recursive type ends at its second level.
func fill(value reflect.Value, parents []reflect.Type, count *int) {
	kind := value.Type()
	if at := slices.IndexFunc(encoded, func(one any) bool { return reflect.TypeOf(one) == kind }); at >= 0 {
		value.Set(reflect.ValueOf(encoded[at]))
		return
	}
	if fields, ok := value.Addr().Interface().(*metav1.FieldsV1); ok {
		check(json.Unmarshal([]byte(`{"f:a":{}}`), fields))
		return
	}
	*count++
	switch value.Kind() {
	case reflect.String:
		value.SetString(fmt.Sprint("v", *count))
	case reflect.Bool:
		value.SetBool(true)
	case reflect.Int32, reflect.Int64:
		value.SetInt(int64(*count))
	case reflect.Uint8:
		value.SetUint(7)
	case reflect.Float64:
		value.SetFloat(float64(*count) + 0.5)
	case reflect.Pointer:
		value.Set(reflect.New(kind.Elem()))
		fill(value.Elem(), parents, count)
	case reflect.Slice:
		value.Set(reflect.MakeSlice(kind, 1, 1))
		fill(value.Index(0), parents, count)
	case reflect.Map:
		item := reflect.New(kind.Elem()).Elem()
		fill(item, parents, count)
		value.Set(reflect.MakeMap(kind))
		value.SetMapIndex(reflect.ValueOf("key").Convert(kind.Key()), item)
	case reflect.Struct:
		// Protobuf does not carry the TypeMeta of a nested object.
		if slices.Contains(parents, kind) || kind == reflect.TypeFor[metav1.TypeMeta]() {
			return
		}
		for i := range value.NumField() {
			fill(value.Field(i), append(parents, kind), count)
		}
	default:
		panic(kind)
	}
}
