/**
 * Starts a cluster twice on the data of an earlier release, and checks that its pod still has the files in its volumes. volumes.test.ts
 * runs this file as an ordinary user with subordinate ids.
 */
import { readdirSync } from 'node:fs'
import t from 'tap'
import { startCluster } from '../support/cluster.js'
import { unpack } from './unpack.js'

const { dir } = unpack(process.env.ARCHIVE, { dir: process.cwd(), prefix: ['unshare', '--map-root-user', '--map-auto'] })
const pods = `${dir}/data/nodes/node-1/pods`
const [uid] = readdirSync(pods)
const namesIn = (path) => readdirSync(`${pods}/${uid}/volumes/${path}`).sort()

// The container adds a line to each writable volume whenever it starts. It started once when the fixture was recorded.
for (const starts of [2, 3])
  await t.test(`the volumes keep their files at start number ${starts} of the container`, { timeout: 140_000 }, async (t) => {
    const cluster = await startCluster(t, { dataDir: `${dir}/data`, runtime: 'oci', nodes: 1, replicas: 1 })
    const isBack = ({ status }) => status.containerStatuses.every((one) => one.ready && one.restartCount === starts - 1)
    await cluster.waitFor('pod/app', isBack, { timeoutMs: 120_000 })
    const inPod = async (script) => (await cluster.client.exec('pod/app', ['sh', '-c', script])).stdout
    for (const name of ['scratch', 'private', 'claim', 'disk']) t.equal(await inPod(`cat /${name}/file`), `${name}\n`.repeat(starts), name)
    t.equal(await inPod('cat /memory/file /settings/file /password/file /about/file'), 'memory\nredexampleapp')
    t.equal(await inPod('stat -c %u:%a /private'), '999:700\n', 'a directory that the user cannot write to is kept too')
    const plugins = ['configmap', 'downward-api', 'empty-dir', 'local-volume', 'projected', 'secret']
    t.strictSame(
      namesIn(''),
      plugins.map((plugin) => `kubernetes.io~${plugin}`),
    )
    t.strictSame(namesIn('kubernetes.io~empty-dir'), ['memory', 'private', 'scratch'])
    await cluster.stop()
  })
