/**
 * Pod start latency, throughput and memory overhead on the oci runtime, with a cached image and three nodes. The goals are 300 ms from
 * create to Ready, 100 pods within 10 s, and under 5 MiB per pod. As root, it measures both root and rootless clusters.
 */
import { spawnSync } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { readFileSync } from 'node:fs'
import { get } from 'node:https'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { openImageStore } from '../../src/kubernetes/images/drivers/store.js'
import { createCluster } from '../../src/library/index.js'
import { type Api, apiOf } from '../support/cluster.js'
import { imageArchive } from '../support/images.js'
import { isolated, missingForOci } from '../support/oci.js'
import { familyOf } from '../support/troupe.js'
import { report } from './report.js'

const pods = '/api/v1/namespaces/default/pods'
const command = ['sleep', '86400']

/** Returns a function that creates a pod and resolves with the milliseconds until a watch shows it Ready. */
async function podStarter(api: Api) {
  const ready = new EventEmitter().setMaxListeners(0)
  const [watch] = await once(get(`${api.server}${pods}?watch=1`, api.tls), 'response')
  const events = createInterface(watch).on('error', () => {})
  events.on('line', (line) => {
    const { metadata, status } = JSON.parse(line).object
    if (status.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True')) ready.emit(metadata.name)
  })
  return async (name: string) => {
    const startedAt = performance.now()
    const seen = once(ready, name)
    const spec = { containers: [{ name: 'main', image: 'busybox', imagePullPolicy: 'IfNotPresent', command }] }
    const { status, text } = await api.request('POST', pods, { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
    if (status !== 201) throw new Error(text)
    await seen
    return performance.now() - startedAt
  }
}

function mebibytes(file: string, ...fields: string[]): number {
  const text = readFileSync(file, 'utf8')
  return fields.reduce((sum, field) => sum + Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(text)?.[1] ?? 0), 0) / 1024
}

/** Of the cluster and all its processes except the pods' own programs. The kernel figure is machine-wide. */
async function memory() {
  await sleep(3000)
  const overhead = familyOf(process.pid).filter((each) => each.command !== command.join(' '))
  return {
    processes: overhead.reduce((sum, { pid }) => sum + mebibytes(`/proc/${pid}/smaps_rollup`, 'Pss'), 0),
    kernel: mebibytes('/proc/meminfo', 'Slab', 'KernelStack', 'PageTables', 'Percpu'),
  }
}

async function measure(archive: string): Promise<void> {
  await openImageStore().import(archive)
  const cluster = await createCluster({ runtime: 'oci' })
  const api = apiOf(cluster.kubeconfig)
  const figure = (what: string, unit: 'ms' | 'MiB', samples: number[]) =>
    report({ bench: 'oci', what: `${what} (${cluster.runtime.detail})`, unit }, samples)
  try {
    const startPod = await podStarter(api)
    figure("the cluster's first pod, which unpacks the image", 'ms', [await startPod('first')])
    const latencies = []
    for (let i = 0; i < 20; i++) latencies.push(await startPod(`single-${i}`))
    figure('pod create to Ready', 'ms', latencies)
    const before = await memory()
    const startedAt = performance.now()
    await Promise.all(Array.from({ length: 100 }, (_, i) => startPod(`many-${i}`)))
    figure('100 pods, first create to last Ready', 'ms', [performance.now() - startedAt])
    const after = await memory()
    figure('overhead per pod: PSS of actors, runtime server, engine and pause', 'MiB', [(after.processes - before.processes) / 100])
    figure('overhead per pod: kernel memory', 'MiB', [(after.kernel - before.kernel) / 100])
  } finally {
    api.close()
    await cluster.stop()
  }
}

if (process.env['BENCH_IMAGE']) await measure(process.env['BENCH_IMAGE'])
else if (missingForOci()) process.stderr.write(`Skipped the oci benchmark: ${missingForOci()}\n`)
else
  for (const identity of ['root', 'subuids'] as const) {
    const env = { BENCH_IMAGE: await imageArchive('busybox'), TROUPE_OCI_ENGINE: process.env['TROUPE_OCI_ENGINE'] ?? '' }
    const { args, remove } = isolated(identity, new URL(import.meta.url), env)
    if (spawnSync('unshare', args, { stdio: 'inherit', timeout: 400_000 }).status !== 0) process.exitCode = 1
    remove()
  }
