/** `troupe image`: works on the images of one cluster, or on those that this machine's clusters share. */

import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { peekState } from '../../cluster/threads/drivers/data-dir.js'
import { type StoreChoice, storeFlag, withPullAdvice } from '../../kubernetes/images/advice.js'
import { openImageStore } from '../../kubernetes/images/drivers/store.js'
import { shortName } from '../../kubernetes/images/reference.js'
import type { Image, ImageRemoval, ImageStore, ImportOptions, TransferOptions } from '../../kubernetes/images/types.js'
import { type ChosenStore, imageStoreOf } from '../container/image-store.js'
import { exitCodeOf, exitCodes } from '../exit-codes.js'
import { ImageProgressView, shortId } from '../image-progress.js'
import { dataDirOf, knownClusters } from '../local-clusters/known-clusters.js'
import { find } from '../local-clusters/registry.js'
import type { ImageCommands } from '../local-clusters/socket/images.js'
import { megabytes, print, table } from '../output.js'

interface Options extends StoreChoice {
  readonly json?: boolean
  readonly quiet?: boolean
}

export async function pull(references: readonly string[], options: Options): Promise<number> {
  const chosen = await chooseStore(options, 'add')
  const { results, code } = await forEach(references, chosen, options, async (store, reference, transfer) => {
    if (!options.quiet) process.stderr.write(`Pulling ${reference}\n`)
    const image = await store.pull(reference, transfer).catch((cause: unknown) => {
      throw new CodedError(codeOf(cause) ?? 'Internal', withPullAdvice(cause, reference, options), { cause })
    })
    if (image.imported && !options.quiet)
      process.stderr.write(`An imported name is never pulled; "troupe image rm ${reference}${storeFlag(options)}" frees it.\n`)
    return image
  })
  if (chosen.cluster === undefined) await settleOwnNames(results, options)
  if (results.length > 0) print(results, options.json === true, imageTable)
  return code
}

export async function importArchives(
  files: readonly string[],
  options: Options & Pick<ImportOptions, 'tag' | 'trustDigest'>,
): Promise<number> {
  const { tag, trustDigest } = options
  if (tag !== undefined && files.length > 1) throw new CodedError('InvalidOption', '--tag needs a single archive')
  const chosen = await chooseStore(options, 'add')
  const { results, code } = await forEach(files, chosen, options, (store, file, transfer) =>
    store.import(file === '-' ? process.stdin : file, { ...transfer, tag, trustDigest }),
  )
  if (chosen.cluster === undefined) await settleOwnNames(results.flat(), options)
  if (results.length > 0) print(results.flat(), options.json === true, imageTable)
  // The import has succeeded, so an error while looking for the cluster is ignored.
  if (results.length > 0 && !options.shared) await warnIfUnusable(options.name).catch(() => {})
  return code
}

/** Throws 'InvalidOption' or 'NotRunning'. */
function chooseStore(options: Options, purpose: 'add' | 'manage'): Promise<ChosenStore> {
  // --shared overrides a name that only the environment gives.
  if (options.shared && options.name !== undefined && options.name !== process.env['TROUPE_CLUSTER'])
    throw new CodedError('InvalidOption', '--shared and --name exclude each other')
  return imageStoreOf(options, purpose)
}

/**
 * A cluster's own name hides a shared one. A command without flags also means the stopped cluster "troupe", so that one gives up its
 * name. Other clusters keep theirs.
 */
async function settleOwnNames(images: readonly Image[], { shared }: Options): Promise<void> {
  for (const { name, dataDir, registration } of await knownClusters()) {
    const store = openImageStore({ dataDir })
    const isMeant = name === 'troupe' && registration === undefined && !shared
    try {
      for (const tag of await hidingNames(store, images))
        if (isMeant) await store.remove(tag)
        else process.stderr.write(`Cluster "${name}" keeps its own ${tag}. To replace that, repeat the command with --name ${name}\n`)
    } finally {
      await store.close()
    }
  }
}

/** The cluster's own tags under which its pods get other images than the shared `images`. */
async function hidingNames(store: ImageStore, images: readonly Image[]): Promise<string[]> {
  const ids = new Map(images.flatMap(({ id, repoTags }) => repoTags.map((tag) => [shortName(tag), id])))
  return (await store.list()).flatMap(({ id, repoTags, sharedNames = [] }) =>
    repoTags.filter((tag) => !sharedNames.includes(tag) && (ids.get(shortName(tag)) ?? id) !== id),
  )
}

/** Only the oci runtime reads the image store. */
async function warnIfUnusable(name = 'troupe'): Promise<void> {
  const runtime = (await find(name))?.runtime?.name ?? peekState(dataDirOf(name))['runtime']
  if (runtime === undefined || runtime === 'oci') return
  const nameFlag = name === 'troupe' ? '' : ` --name ${name}`
  process.stderr.write(
    `Warning: cluster "${name}" will not run this image, because it uses the ${runtime} runtime. ` +
      `To replace it with a cluster that does, run "troupe delete${nameFlag}", which deletes its data, and "troupe start${nameFlag} --runtime oci".\n`,
  )
}

export async function list(options: Options): Promise<number> {
  const { store } = await chooseStore(options, 'manage')
  print(await store.list(), options.json === true, imageTable)
  return exitCodes.ok
}

export async function remove(references: readonly string[], options: Options): Promise<number> {
  const chosen = await chooseStore(options, 'manage')
  const { results, code } = await forEach(references, chosen, options, (store, reference) => store.remove(reference))
  const total: ImageRemoval = {
    untagged: results.flatMap(({ untagged }) => untagged),
    deleted: results.flatMap(({ deleted }) => deleted),
    reclaimedBytes: results.reduce((sum, { reclaimedBytes }) => sum + reclaimedBytes, 0),
  }
  if (results.length > 0) print(total, options.json === true, removalText)
  return code
}

export async function prune(options: Options & { readonly all?: boolean }): Promise<number> {
  const { store } = await chooseStore(options, 'manage')
  print(await store.prune({ all: options.all }).finally(() => store.close()), options.json === true, removalText)
  return exitCodes.ok
}

/** A failure is reported and does not stop the other items. The exit code is that of the first failure. */
async function forEach<T>(
  items: readonly string[],
  { store }: ChosenStore,
  { quiet }: Options,
  work: (store: ImageCommands, item: string, transfer: TransferOptions) => Promise<T>,
): Promise<{ results: T[]; code: number }> {
  const view = quiet ? undefined : new ImageProgressView(process.stderr)
  const results: T[] = []
  let code: number = exitCodes.ok
  for (const item of items) {
    try {
      results.push(await work(store, item, { onProgress: (progress) => view?.show(progress) }).finally(() => view?.end()))
    } catch (error) {
      process.stderr.write(`troupe: ${messageOf(error)}\n`)
      code ||= exitCodeOf(error)
    }
  }
  await store.close()
  return { results, code }
}

function imageTable(images: readonly Image[]): string {
  const distinct = new Map(images.map((image) => [image.id, image]))
  const rows = [...distinct.values()].flatMap(({ id, repoTags, repoDigests, unverifiedDigests = [], sharedNames = [], size, imported }) => {
    const row = (name: string, source = imported ? 'import' : 'registry') => [
      name,
      shortId(id),
      megabytes(size),
      sharedNames.includes(name) ? `${source}, shared` : source,
    ]
    const names = repoTags.length > 0 ? repoTags : repoDigests
    const named = [...names.map((name) => row(name)), ...unverifiedDigests.map((name) => row(name, 'import (unverified)'))]
    return named.length > 0 ? named : [row('<none>')]
  })
  return table(['IMAGE', 'ID', 'SIZE', 'SOURCE'], rows)
}

function removalText({ untagged, deleted, reclaimedBytes }: ImageRemoval): string {
  return [
    ...untagged.map((name) => `Untagged ${name}`),
    ...deleted.map((id) => `Deleted ${id}`),
    `Reclaimed ${megabytes(reclaimedBytes)}`,
  ].join('\n')
}
