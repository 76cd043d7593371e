/** Values as one line of JavaScript, which is shorter than JSON and can wrap after a comma. */

const lengthMax = 600

function format(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(format).join(', ')}]`
  if (typeof value !== 'object' || value === null) return typeof value === 'string' ? JSON.stringify(value) : String(value)
  const entries = Object.entries(value).map(([key, member]) => `${/^\w+$/.test(key) ? key : JSON.stringify(key)}:\u00a0${format(member)}`)
  return `{${entries.join(', ')}}`
}

export function formatValue(value: unknown): string {
  const text = value === undefined ? '–' : format(value)
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text
}

/** Text that is not JSON, such as a value that was cut off, is kept. */
export function formatJson(text: string): string {
  try {
    return formatValue(JSON.parse(text))
  } catch {
    return text
  }
}

/** The input of a recorded operation, without its outer quotes or braces. */
export const formatInput = (text: string): string => formatJson(text).replace(/^[{"](.+)[}"]$/, '$1')
