/** A data directory's record of the users' kubeconfig files that hold its cluster's entries, so that deleting the cluster can remove them. */

import { appendFile, readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { defined } from '../../../../base/assert.js'
import { messageOf } from '../../../../base/errors.js'
import { areCopies, readLocation } from '../../../../base/machine/data-location.js'
import { currentContextOf, type Format, filesWith, hasContext, mergeKubeconfig, removeFromKubeconfig } from './kubeconfig-file.js'

interface Merge {
  readonly path: string
  /** The part of the cluster's kubeconfig that identifies its entries. It has no key. */
  readonly entries: { readonly 'current-context': unknown; readonly clusters: unknown }
  /** The contexts that were current before this one, the latest first. */
  readonly replaced?: readonly string[]
  /** The files that kubectl read, if there were several. */
  readonly listed?: readonly string[]
}

/** One JSON value per line. Appending lets `troupe up` add to it while another process runs the cluster. */
const recordIn = (dataDir: string): string => join(dataDir, 'merged-kubeconfigs')

function mergeOf(path: string, kubeconfig: string): Merge {
  const { 'current-context': context, clusters } = JSON.parse(kubeconfig) as Merge['entries']
  return { path: resolve(path), entries: { 'current-context': context, clusters } }
}

async function mergesOf(dataDir: string): Promise<Merge[]> {
  const text = await readFile(recordIn(dataDir), 'utf8').catch(() => '')
  return text.split('\n').flatMap((line) => {
    try {
      return [JSON.parse(line) as Merge]
    } catch {
      // An empty line, or one that a crash cut short.
      return []
    }
  })
}

const appendMerge = (dataDir: string, merge: Merge): Promise<void> =>
  appendFile(recordIn(dataDir), `\n${JSON.stringify(merge)}`, { mode: 0o600 })

/** Call it before the merge, while the earlier context is current. */
export async function recordMerge(dataDir: string, path: string, kubeconfig: string): Promise<void> {
  const own = mergeOf(path, kubeconfig)
  const listed = filesWith(own.path)
  const current = currentContextOf(listed)
  const isReplacing = current !== '' && current !== own.entries['current-context']
  const merge = { ...own, ...(listed.length > 1 && { listed }), ...(isReplacing && { replaced: [current] }) }
  if (isReplacing || !(await mergesOf(dataDir)).some((known) => isDeepStrictEqual(known, merge))) await appendMerge(dataDir, merge)
}

const replacedIn = (merges: readonly Merge[], path: string): readonly string[] =>
  merges.findLast((merge) => merge.path === path && merge.replaced)?.replaced ?? []

const listedIn = (merges: readonly Merge[], path: string): readonly string[] =>
  merges.findLast((merge) => merge.path === path && merge.listed)?.listed ?? []

/**
 * Records that the cluster has replaced `context` as the current one of a file. If `context` belongs to a cluster in the data directories
 * `known`, the contexts that that cluster replaced are recorded too, in case it is deleted before this one.
 */
export async function recordReplaced(dataDir: string, path: string, context: string, known: readonly string[]): Promise<void> {
  const own = (await mergesOf(dataDir)).findLast((merge) => merge.path === path)
  const others = (await Promise.all(known.map(mergesOf))).flat().filter(({ entries }) => entries['current-context'] === context)
  const replaced = [...new Set([context, ...replacedIn(others, path)])].filter(Boolean)
  await appendMerge(dataDir, { ...defined(own, 'a merge is recorded before it is made'), replaced })
}

/** Merges the kubeconfig of a cluster that another process runs. Throws 'FileUnusable'. */
export async function mergeAndRecord(dataDir: string, path: string, kubeconfig: string, format?: Format): Promise<void> {
  await recordMerge(dataDir, path, kubeconfig)
  await mergeKubeconfig(path, kubeconfig, format)
}

export interface EarlierContext {
  readonly path: string
  readonly context: string
}

/** For each file in which the cluster's context is current, the latest context that it has replaced and that still exists. */
export async function earlierContexts(dataDir: string): Promise<EarlierContext[]> {
  const merges = await mergesOf(dataDir)
  const selected = merges.filter(({ path, entries }) => currentContextOf([path]) === entries['current-context'])
  return [...new Set(selected.map(({ path }) => path))].flatMap((path) => {
    const context = replacedIn(merges, path).find((name) => hasContext([...filesWith(path), ...listedIn(merges, path)], name))
    return context === undefined ? [] : [{ path, context }]
  })
}

const kubeconfigOf = (dataDir: string): Promise<string | undefined> => readFile(join(dataDir, 'kubeconfig'), 'utf8').catch(() => undefined)

/**
 * Removes the cluster's entries from the recorded files and from `others`. The entries of its original, and of a copy among the data
 * directories in `known`, stay. Resolves with a message for each file that it cannot change.
 */
export async function removeMerged(dataDir: string, others: readonly string[], known: readonly string[]): Promise<string[]> {
  const own = await kubeconfigOf(dataDir)
  const related = [...(readLocation(dataDir)?.paths ?? []), ...known].filter((path) => areCopies(path, dataDir))
  const copies = (await Promise.all(related.map(kubeconfigOf))).flatMap((text) => text || [])
  const problems = new Set<string>()
  const merges = await mergesOf(dataDir)
  for (const { path, entries } of [...merges, ...(own ? others.map((other) => mergeOf(other, own)) : [])]) {
    await removeFromKubeconfig(path, JSON.stringify(entries), copies, listedIn(merges, path)).catch((error: unknown) =>
      problems.add(`${messageOf(error)}. Its entries named "${entries['current-context']}" stay`),
    )
  }
  return [...problems]
}
