/** The limit on a component's message. */

/** The maximum length of a condition's message in Kubernetes. */
const messageLengthMax = 32_768

/** A longer message keeps both ends, because a wrapped error has its cause last. */
export function withinLimit(message: string, lengthMax = messageLengthMax): string {
  if (message.length <= lengthMax) return message
  return `${message.slice(0, lengthMax / 2)} (${message.length - lengthMax} characters are left out) ${message.slice(-lengthMax / 2)}`
}
