/** Moves the volumes of a cri node to a new path, as an upgrade does, while its memory volumes are still mounted. */
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { withMounts } from '../../../../src/kubernetes/node/kubelet/drivers/mounted-volumes.js'
import { createFileVolumes } from '../../../../src/kubernetes/node/kubelet/drivers/volumes.js'
import { mountMemory, runTool } from '../../../../src/kubernetes/node/runtime/drivers/mount-points.js'
import { enterOwnNetwork } from '../../../support/own-network.js'

await enterOwnNetwork()
await runTool('mount', '--make-rshared', '/')
const volumes = withMounts(createFileVolumes())

t.test('a volume moves with its files, and with its mount', async (t) => {
  const pod = t.testdir({ memory: {}, disk: {}, old: {}, plugin: { old: { file: 'newer' } } })
  await mountMemory(`${pod}/memory`, {})
  for (const name of ['memory', 'disk', 'old']) {
    writeFileSync(`${pod}/${name}/file`, name)
    for (const _ of ['first', 'again']) await volumes.move(`${pod}/${name}`, `${pod}/plugin/${name}`)
  }
  const read = (path) => existsSync(`${pod}/${path}`) && readFileSync(`${pod}/${path}/file`, 'utf8')
  t.strictSame(['memory', 'plugin/memory', 'disk', 'plugin/disk'].map(read), [false, 'memory', false, 'disk'])
  t.not(statSync(`${pod}/plugin/memory`).dev, statSync(pod).dev, 'it is still in memory')
  t.strictSame(['old', 'plugin/old'].map(read), ['old', 'newer'], 'nothing is overwritten')
  await volumes.remove(pod)
})
