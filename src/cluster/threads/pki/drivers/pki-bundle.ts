/** The `pki` option: one JSON file with the keys that all control-plane hosts share. Each host issues its own certificates from them. */
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { link, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { type DataDir, writePrivateFile } from '../../drivers/data-dir.js'
import { parseCertificates, parseKey } from './certificate-checks.js'

const format = 'troupe-pki/v1'
const roots = ['pki/ca.crt', 'pki/ca.key', 'pki/sa.key', 'front-proxy/ca.crt']
/** Older data directories lack this key, which is why the front proxy's client certificate is shared too. */
const optional = 'front-proxy/ca.key'
const names = [...roots, optional, 'front-proxy/client.crt', 'front-proxy/client.key']

/** PEM by path in the data directory. */
type Files = Readonly<Record<string, string>>

async function filesOf({ path }: DataDir): Promise<Files> {
  const present = names.filter((name) => existsSync(join(path, name)))
  return Object.fromEntries(await Promise.all(present.map(async (name) => [name, await readFile(join(path, name), 'utf8')])))
}

/** Writes the data directory's keys to `file`, 0600, unless the file exists. Throws 'FileUnusable'. */
export async function exportPki(dataDir: DataDir, file: string): Promise<void> {
  if (existsSync(file)) return
  const aside = `${file}.${randomUUID()}`
  try {
    await writeFile(aside, `${JSON.stringify({ format, files: await filesOf(dataDir) }, null, 2)}\n`, { mode: 0o600, flush: true })
    // Unlike a rename, this never replaces the file of a host that started at the same moment.
    await link(aside, file)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST')
      throw new CodedError('FileUnusable', `Cannot write the PKI file "${file}": ${messageOf(error)}`, { cause: error })
  } finally {
    await rm(aside, { force: true })
  }
}

/** Installs the keys of `file`, and returns whether that changed anything. Keys that a cluster has run with are never replaced. */
export async function importPki(dataDir: DataDir, file: string): Promise<boolean> {
  const [shared, own] = await Promise.all([readBundle(file), filesOf(dataDir)])
  if (roots.every((name) => own[name] === shared[name])) return false
  const different = roots.find((name) => name in own && own[name] !== shared[name])
  if (different && existsSync(join(dataDir.path, 'kubeconfig')))
    throw new CodedError(
      'DataDirUnusable',
      `Cannot use the PKI file "${file}": a cluster has run in "${dataDir.path}" with a different ${different}. Use a new data directory.`,
    )
  for (const folder of ['pki', 'front-proxy']) await rm(join(dataDir.path, folder), { recursive: true, force: true })
  // The roots come last, so that an interrupted import is repeated.
  for (const name of [...names].reverse()) if (shared[name]) await writePrivateFile(join(dataDir.path, name), shared[name])
  return true
}

async function readBundle(file: string): Promise<Files> {
  const fail = (reason: string): never => {
    throw new CodedError('FileUnusable', `Cannot use the PKI file "${file}": ${reason}`)
  }
  const text = await readFile(file, 'utf8').catch((error: unknown) => fail(messageOf(error)))
  let bundle: { format?: unknown; files?: Files } | undefined
  try {
    bundle = JSON.parse(text)
  } catch {
    // The parser's message would quote key material.
    fail('it is not valid JSON')
  }
  const files = (bundle?.format === format && bundle.files) || fail(`its format is not ${format}`)
  for (const name of names) {
    const pem = files[name]
    if (pem === undefined && name === optional) continue
    if (typeof pem !== 'string' || !(name.endsWith('.key') ? parseKey(pem) : parseCertificates(pem)[0]))
      fail(`${name} is missing or damaged`)
  }
  return files
}
