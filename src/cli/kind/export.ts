/** `kind export kubeconfig` and `kind export logs`. */
import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mergeAndRecord } from '../../cluster/threads/pki/drivers/merged-kubeconfigs.js'
import { toYaml } from '../../kubernetes/api/codec/yaml-text.js'
import { saveLogs } from '../commands/export-logs.js'
import { findKindCluster } from '../local-clusters/kind-record.js'
import { kubeconfigOf, pathForMerge } from './clusters.js'
import type { CommandLine } from './command-line.js'
import { log, printLines, quoted, versionLine } from './output.js'

export async function mergeKubeconfigOf(kindName: string, path: string, isInternal = false): Promise<void> {
  const { dataDir, text } = await kubeconfigOf(kindName, isInternal)
  await mergeAndRecord(dataDir, path, text, toYaml)
}

export async function exportKubeconfig({ kindName, flags }: CommandLine): Promise<void> {
  await mergeKubeconfigOf(kindName, pathForMerge(flags.kubeconfig), flags.internal)
  log(`Set kubectl context to "kind-${kindName}"`)
}

export async function exportLogs({ kindName, args }: CommandLine): Promise<void> {
  if (args.length > 1) throw new Error(`accepts at most 1 arg(s), received ${args.length}`)
  const cluster = findKindCluster(kindName)
  if (!cluster) throw new Error(`unknown cluster ${quoted(kindName)}`)
  const directory = args[0] ?? (await mkdtemp(join(tmpdir(), 'kind-logs-')))
  log(`Exporting logs for cluster ${quoted(kindName)} to:`)
  printLines([directory])
  const { errors } = await saveLogs({ name: cluster.name }, directory)
  await writeFile(join(directory, 'kind-version.txt'), versionLine)
  if (errors.length > 0) throw new Error(`the export is incomplete. errors.txt lists what is missing, starting with ${errors[0]}`)
}
