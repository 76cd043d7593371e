/** Node trusts only its own CAs, while Kubernetes, Docker and containerd use the system's. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import tls from 'node:tls'

/** Debian and Alpine, Fedora, openSUSE, and macOS. */
const systemBundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
]

/** From Node 22.15, this also reads the keychain of macOS and the certificate store of Windows. */
const { getCACertificates } = tls as { getCACertificates?: (type: 'default' | 'system') => string[] }

/** Empty for a file that cannot be read. */
export const textOf = (path: string | undefined): Promise<string> => (path ? readFile(path, 'utf8').catch(() => '') : Promise.resolve(''))

export async function filesIn(directories: readonly string[]): Promise<string[]> {
  const lists = directories.map(async (directory) => (await readdir(directory).catch(() => [])).sort().map((name) => join(directory, name)))
  return (await Promise.all(lists)).flat()
}

/** The CAs of Node and of the system, and those in the files `more`. */
export async function trustedCertificates(
  env: Readonly<Record<string, string | undefined>>,
  more: readonly string[] = [],
): Promise<string[]> {
  const files = [
    ...(env['SSL_CERT_FILE'] ? [env['SSL_CERT_FILE']] : systemBundles),
    ...(await filesIn(env['SSL_CERT_DIR']?.split(':') ?? [])),
    env['NODE_EXTRA_CA_CERTS'] ?? process.env['NODE_EXTRA_CA_CERTS'],
    ...more,
  ]
  const builtIn = getCACertificates ? [...getCACertificates('default'), ...getCACertificates('system')] : tls.rootCertificates
  const texts = [...builtIn, ...(await Promise.all(files.map(textOf)))]
  return [...new Set(texts.flatMap((text) => text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []))]
}
