/** The certificates for a TLS connection to a registry. */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import tls, { type SecureContext } from 'node:tls'
import { CodedError, messageOf } from '../../../base/errors.js'
import { filesIn, textOf, trustedCertificates } from '../../../base/pki/drivers/system-roots.js'
import type { Transport } from '../hosts.js'
import type { Environment } from '../types.js'
import { configHomeOf, dockerHomeOf } from './settings.js'

export { trustedCertificates }

/** Parsing some 150 CAs blocks the thread, so the last few results are kept. */
const contexts = new Map<string, SecureContext>()
const contextsMax = 8

/** Each has a folder for each registry. */
const certificateDirectories = (env: Environment): string[] =>
  [dockerHomeOf(env), join(configHomeOf(env), 'containers'), '/etc/docker', '/etc/containers', '/etc/containerd'].map((home) =>
    join(home, 'certs.d'),
  )

/** The readable certificates and keys of all registries, by REGISTRY/FILE. */
export async function registryCertificates(env: Environment): Promise<Map<string, string>> {
  const found = new Map<string, string>()
  for (const directory of await filesIn(certificateDirectories(env)))
    for (const path of (await filesIn([directory])).filter((file) => /[.](crt|cert|key)$/.test(file))) {
      const name = `${basename(directory)}/${basename(path)}`
      const text = await textOf(path)
      if (path.endsWith('.crt')) found.set(name, `${found.get(name) ?? ''}${text}\n`)
      else if (text && !found.has(name)) found.set(name, text)
    }
  return found
}

/** The files are read each time, so a running cluster sees a new CA. Those of a host entry come on top of this machine's. */
export async function secureContextFor({ hostname, port }: URL, env: Environment, entry: Transport = {}): Promise<SecureContext> {
  const folders = [...(port ? [] : [hostname]), `${hostname}:${port || 443}`, `${hostname}_${port || 443}_`]
  const own = await filesIn(certificateDirectories(env).flatMap((directory) => folders.map((folder) => join(directory, folder))))
  const ca = await trustedCertificates(env, [...own.filter((path) => path.endsWith('.crt')), ...(entry.ca ?? [])])
  const saved = own.find((path) => path.endsWith('.cert'))
  const client = entry.client ?? (saved ? { cert: saved, key: saved.replace(/cert$/, 'key') } : undefined)
  try {
    if (!client) return cachedContext({ ca })
    const [cert, key] = await Promise.all([readFile(client.cert, 'utf8'), readFile(client.key, 'utf8')])
    return cachedContext({ ca, cert, key })
  } catch (cause) {
    throw new CodedError('InvalidOption', `cannot use ${client?.cert ?? 'the CA certificates'}: ${messageOf(cause)}`, { cause })
  }
}

function cachedContext(options: tls.SecureContextOptions): SecureContext {
  const key = createHash('sha256').update(JSON.stringify(options)).digest('hex')
  if (!contexts.has(key) && contexts.size === contextsMax) contexts.clear()
  const context = contexts.get(key) ?? tls.createSecureContext(options)
  contexts.set(key, context)
  return context
}
