/** What node-stop and power-loss take from real containers. The cases are in power-loss-cases.ts and node-memory-cases.ts. */
import t from 'tap'
import { loopObstacle } from '../../src/base/machine/loop-support.js'
import { imageArchive, missingForImages } from '../support/images.js'
import { noKubectl } from '../support/kubectl.js'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 900_000
t.setTimeout(2 * timeout)

async function spawnCases(t, identity, file, env) {
  const { args, remove } = isolated(identity, file, env)
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout }, 'cases')
}

t.test('power loss', { skip: missingForOci() || missingForImages(['postgres']) || noKubectl() || loopObstacle(), timeout }, async (t) =>
  spawnCases(t, 'root', new URL('./power-loss-cases.js', import.meta.url), { ARCHIVE: await imageArchive('postgres') }),
)

for (const [runtime, identity] of [
  ['oci', 'subuids'],
  ['process', 'root'],
  ['process', 'single-uid'],
])
  t.test(`memory: ${runtime}, ${identity}`, { skip: missingForOci() || missingForImages([]), timeout }, async (t) =>
    spawnCases(t, identity, new URL('./node-memory-cases.js', import.meta.url), {
      ARCHIVE: await imageArchive('busybox'),
      RUNTIME: runtime,
    }),
  )
