/** Helpers for IntOrString, which holds a number, a name or a percentage (k8s.io/apimachinery/pkg/util/intstr). */

/** A port number or name, or an absolute amount or percentage. */
export type IntOrString = number | string

/**
 * Returns a number as it is, or a percentage of `total` rounded up or down. Throws an Error with upstream's message for any other string
 * (GetScaledValueFromIntOrPercent).
 */
export function scaledValue(value: IntOrString, total: number, roundUp: boolean): number {
  if (typeof value === 'number') return value
  if (!value.endsWith('%')) throw new Error('invalid value for IntOrString: invalid type: string is not a percentage')
  const digits = value.slice(0, -1)
  if (!/^[+-]?\d+$/.test(digits))
    throw new Error(
      `invalid value for IntOrString: invalid value ${JSON.stringify(value)}: strconv.Atoi: parsing ${JSON.stringify(digits)}: invalid syntax`,
    )
  const scaled = (Number(digits) * total) / 100
  return roundUp ? Math.ceil(scaled) : Math.floor(scaled)
}
