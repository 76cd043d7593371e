/** The Retry-After header of RFC 9110, 10.2.3: a number of seconds, or a date. */

/** The three forms of an HTTP date are all in GMT, which the oldest does not state. NaN for other text. */
const parseHttpDate = (text = ''): number =>
  /^[a-z]{3,9},? .* \d\d:\d\d:\d\d /i.test(text) ? Date.parse(/ \d{4}$/.test(text) ? `${text} GMT` : text) : Number.NaN

/** Undefined without a valid header. A date counts from the response's own Date if it has one, because the two clocks can differ. */
export function retryAfterMs(
  headers: Readonly<Partial<Record<'retry-after' | 'date', string | undefined>>>,
  now: number,
): number | undefined {
  const text = headers['retry-after']?.trim() ?? ''
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text) * 1000
  const ms = parseHttpDate(text) - (parseHttpDate(headers.date) || now)
  return Number.isNaN(ms) ? undefined : Math.max(0, ms)
}
