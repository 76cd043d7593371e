/** The model checker is a second implementation of messages and faults. It must reach every ending that the simulator reaches. */
import t from 'tap'
import { check, defineSystem, simulate, supervisor, worker } from '../../../src/library/actors.js'

t.setTimeout(300_000)
const append = (storage, item) => storage.set('log', `${storage.get('log') ?? ''}${item}`)
const rx = ({ storage, sleep }) => ({
  put: (item) => void append(storage, item),
  slow: (item) => sleep(item === 'b' ? 90 : 60).then(() => void append(storage, item)),
})
const tx = ({ actor, storage }) => ({
  casts: (method) => void [...'ab'].map((item) => actor('rx').cast(method, item)),
  calls: (method) =>
    actor('rx')
      .call(method, 'c')
      .then(
        () => append(storage, 'ok'),
        ({ code }) => append(storage, code),
      ),
})
const root = supervisor({ tx: worker(tx), rx: worker(rx) }, { restartDelayMs: 200 })

const faults = {
  none: () => {},
  drop: (system) => system.drop('tx', 'rx'),
  duplicate: (system) => system.duplicate('tx', 'rx'),
  'delayed request': (system) => system.delay('tx', 'rx', 150),
  'delayed reply': (system) => system.delay('rx', 'tx', 150),
  partition: (system) => system.partition('tx', 'rx'),
  pause: (system) => system.pause('rx'),
  'dead receiver': (system) => system.kill('rx').then(() => {}),
}

/** `victim` is killed while the messages are held by the fault, or are being handled. */
const scenarioOf = (inject, kind, method, victim) => async (system) => {
  const heal = await inject(system)
  await system.sleep(30)
  system.actor('tx').cast(kind, method)
  await system.sleep(30)
  if (victim) await system.kill(victim)
  await system.sleep(400)
  await heal?.()
  await system.sleep(400)
}

async function endings(options, run) {
  const seen = new Set()
  const note = ({ tx, rx }) => Boolean(seen.add(`tx ${tx.log ?? ''}, rx ${rx.log ?? ''}`))
  await run(defineSystem({ root, ...options, eventually: { note } }))
  return [...seen]
}

for (const [name, inject] of Object.entries(faults))
  t.test(name, async (t) => {
    for (const kind of ['casts', 'calls'])
      for (const method of ['put', 'slow'])
        for (const victim of ['', 'tx', ...(name === 'dead receiver' ? [] : ['rx'])]) {
          const scenario = scenarioOf(inject, kind, method, victim)
          const checked = await endings({ scenario, faults: {} }, (system) => check(system, { exhaustive: true }))
          const simulated = await endings({ scenario }, async (system) => {
            for (const seed of [1, 2, 3]) await simulate(system, { seed })
          })
          const isCovered = simulated.length > 0 && simulated.every((ending) => checked.includes(ending))
          t.ok(isCovered, `${kind} of ${method}, killing ${victim || 'nothing'}: [${simulated.join('; ')}] is in [${checked.join('; ')}]`)
        }
  })
