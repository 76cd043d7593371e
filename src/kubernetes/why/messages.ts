/** Limits the length of a component's message that an explanation quotes. */

/** The maximum length of a condition's message in Kubernetes. */
const messageLengthMax = 32_768

/** Cuts the middle out of a message that exceeds `lengthMax`. The end is kept because a wrapped error has its cause there. */
export function withinLimit(message: string, lengthMax = messageLengthMax): string {
  if (message.length <= lengthMax) return message
  return `${message.slice(0, lengthMax / 2)} (${message.length - lengthMax} characters are left out) ${message.slice(-lengthMax / 2)}`
}
