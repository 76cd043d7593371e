import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { gateTable } from '../../src/api/gates/history.js'
import { builtinRegistry } from '../../src/api/registry.js'
import { spareTime } from '../../src/apiserver/drivers/spare-time.js'
import { warmUp } from '../../src/apiserver/resource/warm-up.js'
import { samples } from '../../src/apiserver/resource/warm-up-samples.js'
import { kubernetesVersions } from '../../src/base/kubernetes-version.js'
import { deepFreeze } from '../../src/base/records.js'

const kindsOf = (objects) => [...new Set([...objects].map(({ kind }) => kind))]

t.test('every sample is valid in every release, whatever the feature gates', async (t) => {
  deepFreeze(samples)
  const gates = Object.keys(gateTable)
  for (const served of [...kubernetesVersions.map((kubernetesVersion) => ({ kubernetesVersion })), { gatesOn: gates }, { gatesOff: gates }])
    t.same(kindsOf(warmUp(builtinRegistry(served))), kindsOf(samples))
})

t.test('an API that is turned off is left out', async (t) => {
  t.same(kindsOf(warmUp(builtinRegistry({ apisOff: ['apps/v1'] }))), kindsOf(samples.filter(({ apiVersion }) => apiVersion !== 'apps/v1')))
})

t.test('steps wait while the thread is busy, and end when the server stops', async (t) => {
  const stop = new AbortController()
  const keepAlive = setInterval(() => {}, 60_000)
  t.teardown(() => clearInterval(keepAlive))
  let taken = 0
  function* steps() {
    for (;;) yield ++taken === 3 && stop.abort()
  }
  const running = spareTime.runWhileIdle(steps(), stop.signal)
  let isBusy = true
  void sleep(200).then(() => (isBusy = false))
  while (isBusy) await new Promise(setImmediate)
  t.equal(taken, 0)
  await running
  t.equal(taken, 3)
})
