/** A small cluster with one claim, for the tests that move and copy its data directory. */
import { mkdtempSync, readdirSync, realpathSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { removeTree } from '../../src/base/machine/user-namespace.js'
import { startCluster, until } from './cluster.js'
import { troupe } from './troupe.js'

export const claim = (name, more = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } }, ...more },
})

/** A pod that mounts each entry of `sources` at /KEY. By default, it mounts the claim with the pod's name at /data. */
export const pod = (name, sources = { data: { persistentVolumeClaim: { claimName: name } } }, more = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: {
    terminationGracePeriodSeconds: 0,
    containers: [
      {
        name: 'main',
        image: 'troupe.local/shell',
        command: ['sleep', '600'],
        volumeMounts: Object.keys(sources).map((name) => ({ name, mountPath: `/${name}` })),
      },
    ],
    volumes: Object.entries(sources).map(([name, source]) => ({ name, ...source })),
    ...more,
  },
})

export const volumesIn = (dataDir) => readdirSync(join(dataDir, 'volumes')).map((name) => join(dataDir, 'volumes', name))

/** Waits until the pod runs, executes a shell script in it, and resolves with the script's output. */
export const inPod = async ({ client }, name, script) =>
  (await until(`pod ${name} runs`, () => client.exec(`pod/${name}`, ['sh', '-c', script]).catch(() => undefined))).stdout.trim()

/** Resolves with the message of the pod's first event with this reason that mentions `text`. */
export const eventOf = ({ client }, name, reason, text = '') =>
  until(`pod ${name} has the event ${reason}`, async () => {
    const events = await client.list('events')
    return (events.items ?? events).find(
      (event) => event.involvedObject.name === name && event.reason === reason && event.message.includes(text),
    )?.message
  })

/** Makes a temporary folder. at() returns a path in it, start() starts a cluster with its data there, and run() runs a troupe command. */
export function workspace(t, runtime) {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'moved-')))
  const clusters = []
  t.teardown(async () => {
    for (const cluster of clusters) await cluster.stop()
    await removeTree(root)
  })
  const at = (...names) => join(root, ...names)
  return {
    at,
    async start(name, options = {}) {
      clusters.push(await startCluster(t, { dataDir: at(name), runtime, nodes: 1, replicas: 1, stopGraceMs: 0, fsync: false, ...options }))
      return clusters.at(-1)
    },
    run: (...args) => troupe(args, { XDG_DATA_HOME: at('home'), TROUPE_STATE_DIR: at('state') }),
  }
}
