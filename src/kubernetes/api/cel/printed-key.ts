/** Formats a map key or list index for error messages. */
import { typeNameOf, Uint, type Value } from './values.js'

export const printedKey = (key: Value): string => {
  if (key instanceof Uint) return String(key.value)
  return typeof key === 'object' && key !== null ? typeNameOf(key) : String(key)
}
