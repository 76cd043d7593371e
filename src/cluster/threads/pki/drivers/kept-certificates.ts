/**
 * A CA and its certificates in a folder of the data directory. The CA and other root keys are created once and never replaced, because
 * kubeconfigs and tokens depend on them. Leaf certificates are checked at each start and reissued when needed.
 */
import type { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { renameWhenFree } from '../../../../base/machine/file-in-use.js'
import { type DataDir, writePrivateFile } from '../../drivers/data-dir.js'
import { defectOf, parseCertificates, parseKey } from './certificate-checks.js'
import { type Profile, reissue } from './pki.js'

/** One string for each file of a folder: its name or its content. */
type Files<Name extends string> = Record<Name | 'caCertificate' | 'caKey', string>

export interface PkiFolder<Name extends string> {
  readonly name: string
  readonly files: Files<Name>
  /** Keys that must be present. The CA's key is not among them in folders where earlier versions did not keep it. */
  readonly rootKeys: readonly NoInfer<Name>[]
  readonly leaves: readonly { readonly certificate: NoInfer<Name>; readonly key: NoInfer<Name>; readonly profile: Profile }[]
  /** A file of the data directory that is written after the folder. While it exists, a missing folder has been lost. */
  readonly dependent?: string
  create(): NoInfer<Files<Name>>
}

/** Receives a line for each certificate that was reissued, or should have been. */
export type Warn = (message: string) => void
type Refuse = (file: string, reason: string) => CodedError

/** The folder's files in PEM. Throws 'DataDirUnusable' when a root key is missing or damaged. */
export async function keptCertificates<Name extends string>(dataDir: DataDir, folder: PkiFolder<Name>, warn?: Warn): Promise<Files<Name>> {
  const { name, dependent } = folder
  const directory = join(dataDir.path, name)
  const unusable = (text: string, path: string) =>
    new CodedError('DataDirUnusable', `Cannot use the data directory "${dataDir.path}": ${text}`, { details: { path } })
  const reset = `delete ${name}/${dependent ? ` and ${dependent}` : ''} to create new keys, which invalidates all credentials issued with the old ones`
  const refuse: Refuse = (file, reason) => unusable(`${name}/${file} ${reason}. Restore a good copy, or ${reset}.`, join(directory, file))
  try {
    const present = existsSync(directory) ? await readdir(directory) : []
    if (present.length === 0 && !(dependent && existsSync(join(dataDir.path, dependent))))
      return await createFolder(directory, folder, dataDir.syncs)
    const pems = { ...folder.files }
    for (const [field, file] of fieldsOf(folder)) pems[field] = present.includes(file) ? await readFile(join(directory, file), 'utf8') : ''
    await renewLeaves(directory, folder, pems, refuse, warn)
    return pems
  } catch (error) {
    throw error instanceof CodedError ? error : unusable(messageOf(error), directory)
  }
}

const fieldsOf = <Name extends string>({ files }: PkiFolder<Name>) => Object.entries(files) as [Name, string][]

/** The folder appears whole, by a rename, so a crash cannot look like a lost key. */
async function createFolder<Name extends string>(directory: string, folder: PkiFolder<Name>, flush: boolean): Promise<Files<Name>> {
  const pems = folder.create()
  const aside = `${directory}.new`
  await rm(aside, { recursive: true, force: true })
  await mkdir(aside, { mode: 0o700 })
  await Promise.all(fieldsOf(folder).map(([field, file]) => writeFile(join(aside, file), pems[field], { mode: 0o600, flush })))
  await renameWhenFree(aside, directory)
  return pems
}

/** Returns the certificates of ca.crt, and the one among them that ca.key can sign for. */
function checkRoots<Name extends string>(
  { files, rootKeys }: PkiFolder<Name>,
  pems: Files<Name>,
  refuse: Refuse,
): { authorities: X509Certificate[]; signer: X509Certificate | undefined } {
  const lost = (field: keyof Files<Name>) => refuse(files[field], pems[field] === '' ? 'is missing or empty' : 'is damaged')
  for (const field of rootKeys) if (!parseKey(pems[field])) throw lost(field)
  const authorities = parseCertificates(pems.caCertificate)
  if (authorities.length === 0) throw lost('caCertificate')
  if (authorities.every(({ validTo }) => Date.parse(validTo) < Date.now())) throw refuse(files.caCertificate, 'has expired')
  const key = parseKey(pems.caKey)
  const signer = key && authorities.find((ca) => ca.checkPrivateKey(key))
  if (pems.caKey !== '' && !signer) throw refuse(files.caKey, `is not the key of ${files.caCertificate}`)
  return { authorities, signer }
}

/** Updates the files and `pems`. */
async function renewLeaves<Name extends string>(
  directory: string,
  folder: PkiFolder<Name>,
  pems: Files<Name>,
  refuse: Refuse,
  warn?: Warn,
): Promise<void> {
  const { files } = folder
  const { authorities, signer } = checkRoots(folder, pems, refuse)
  for (const { certificate, key, profile } of folder.leaves) {
    const defect = defectOf({ certificate: pems[certificate], key: pems[key] }, profile, authorities)
    if (defect === undefined) continue
    const path = join(directory, files[certificate])
    const fresh = signer && reissue(signer, pems.caKey, profile)
    if (fresh === undefined) {
      const reason = `${defect.reason}, and cannot be reissued ${signer ? 'from a CA that Troupe did not create' : `without ${files.caKey}`}`
      if (defect.unusable) throw refuse(files[certificate], reason)
      warn?.(`${path} ${reason}`)
      continue
    }
    // A crash between these writes leaves a pair that does not match, which the next start reissues.
    await writePrivateFile(join(directory, files[key]), fresh.key)
    await writePrivateFile(path, fresh.certificate)
    pems[key] = fresh.key
    pems[certificate] = fresh.certificate
    warn?.(`${path} ${defect.reason}; issued a new one from the same CA`)
  }
}
