/** Warnings for kubernetes.io/tls Secrets, with the messages of Go's crypto/tls. Only the PEM structure is checked. */
import { bytesOfBase64 } from '../../../../base/bytes.js'
import { type PemBlock, pemBlocks } from '../../../../base/pki/pem.js'
import type { Secret } from '../../types/core-v1.js'

export function keyPairWarnings({ type, data }: Secret): string[] {
  if (type !== 'kubernetes.io/tls') return []
  const [certificates, keys] = ['tls.crt', 'tls.key'].map((name) => blocksOf(data?.[name])) as [PemBlock[], PemBlock[]]
  const text = certificateWarning(certificates) ?? keyWarning(keys)
  return text === undefined ? [] : [text]
}

const blocksOf = (base64 = ''): PemBlock[] => pemBlocks(new TextDecoder().decode(bytesOfBase64(base64)))
const isKey = ({ type }: PemBlock): boolean => type === 'PRIVATE KEY' || type.endsWith(' PRIVATE KEY')
const typesOf = (blocks: readonly PemBlock[]): string => `[${blocks.map(({ type }) => type).join(' ')}]`

function certificateWarning(blocks: readonly PemBlock[]): string | undefined {
  const [first] = blocks
  if (blocks.some(({ type }) => type === 'CERTIFICATE')) return undefined
  if (!first) return 'tls: failed to find any PEM data in certificate input'
  if (blocks.length === 1 && isKey(first))
    return 'tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched'
  return `tls: failed to find "CERTIFICATE" PEM block in certificate input after skipping PEM blocks of the following types: ${typesOf(blocks)}`
}

function keyWarning(blocks: readonly PemBlock[]): string | undefined {
  const [first] = blocks
  if (blocks.some(isKey)) return undefined
  if (!first) return 'tls: failed to find any PEM data in key input'
  if (blocks.length === 1 && first.type === 'CERTIFICATE')
    return 'tls: found a certificate rather than a key in the PEM for the private key'
  return `tls: failed to find PEM block with type ending in "PRIVATE KEY" in key input after skipping PEM blocks of the following types: ${typesOf(blocks)}`
}
