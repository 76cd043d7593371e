/** The flags of Node that decide how a pull connects. The process that pulls for pods needs them, but not the user's loaders or inspector. */
import { nodeFlags } from '../../base/node-flags.js'

const switches =
  /^--(?:(?:no-)?use-(?:openssl|system|bundled)-ca|(?:no-|enable-)?network-family-autoselection|tls-(?:min|max)-v[\d.]+|(?:enable|force)-fips|openssl-(?:legacy-provider|shared-config))$/
const withValue = /^--(?:dns-result-order|tls-cipher-list|openssl-config)(=|$)/

/** Those flags, out of NODE_OPTIONS and Node's own arguments. */
export function networkFlags(nodeOptions: string, execArgv: readonly string[]): string[] {
  const words = nodeFlags(nodeOptions, execArgv)
  return words.flatMap((word, i) => {
    const match = withValue.exec(word)
    if (match) return [match[1] ? word : `${word}=${words[i + 1] ?? ''}`]
    return switches.test(word) ? [word] : []
  })
}
