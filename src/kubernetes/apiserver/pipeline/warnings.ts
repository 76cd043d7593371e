/** Warning headers, with kube-apiserver's limits (apiserver/pkg/endpoints/filters/warning.go). */
import { latin1 } from '../../../base/bytes.js'

const totalCharactersMax = 4096
const truncatedCharactersMax = 256

/** One header for each warning. If they exceed the total, each is truncated, and later ones are dropped once the total is reached again. */
export function warningHeaders(warnings: ReadonlySet<string>): string[] {
  let kept: string[][] = []
  let total = 0
  let isTruncating = false
  for (const warning of warnings) {
    if (isTruncating && total >= totalCharactersMax) break
    if (warning === '') continue
    const characters = [...warning].slice(0, isTruncating ? truncatedCharactersMax : undefined)
    kept.push(characters)
    total += characters.length
    if (isTruncating || total <= totalCharactersMax) continue
    isTruncating = true
    kept = kept.map((one) => one.slice(0, truncatedCharactersMax))
    total = kept.reduce((sum, one) => sum + one.length, 0)
  }
  return kept.map((characters) => warningHeader(characters.join('')))
}

/** RFC 7234 warn-text, as apimachinery's net.NewWarningHeader quotes it. */
function warningHeader(text: string): string {
  const escaped = text.replace(/[\\"]/g, '\\$&').replace(/\p{Cc}/gu, '')
  // Each character of a header is one byte.
  return `299 - "${latin1(new TextEncoder().encode(escaped))}"`
}
