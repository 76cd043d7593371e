/** Go type names for error messages, such as `[]v1.Container`, `map[string]string` and `v1.ResourceList`. */
import type { TypeSchema } from '../schema/types.js'

/** Returns the name that %v prints for the type's reflect.Type. */
export function goTypeOf(type: TypeSchema): string {
  switch (type.type) {
    case 'string':
      return type.goName ?? (type.format === 'byte' ? '[]uint8' : 'string')
    case 'integer':
      return type.goName ?? type.format
    case 'number':
      return type.goName ?? 'float64'
    case 'boolean':
      return type.goName ?? 'bool'
    case 'any':
      return type.form === 'RawExtension' ? 'runtime.RawExtension' : `v1.${type.form ?? 'JSON'}`
    case 'object':
      return type.object.goType ?? 'map[string]interface {}'
    case 'list':
      return type.goName ?? `[]${elementOf(type.items)}`
    case 'map':
      return type.goName ?? `map[string]${elementOf(type.values)}`
  }
}

/** Like goTypeOf(), for list and map elements, where formatted strings are named by their Go type. */
function elementOf(type: TypeSchema): string {
  if (type.type !== 'string' || type.goName) return goTypeOf(type)
  switch (type.format) {
    case 'quantity':
      return 'resource.Quantity'
    case 'int-or-string':
      return 'intstr.IntOrString'
    case 'date-time':
      return 'v1.Time'
    case 'micro-time':
      return 'v1.MicroTime'
    default:
      return goTypeOf(type)
  }
}

/** Returns the Go package of a group's internal types, such as `core`, `apps` or `rbac`. */
export function internalPackage(group: string): string {
  return group === '' ? 'core' : (group.split('.')[0] ?? group)
}
