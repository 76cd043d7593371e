/** One sequence of each family of `npm run oracle -- controllers`, and proof that it notices a control plane that differs. */
import t from 'tap'
import { families } from './controllers/families/index.js'
import { startPlanes } from './controllers/planes.js'
import { compareControllers, namesOf, sequenceNamed } from './controllers/sequences.js'
import { create } from './controllers/steps.js'
import { noOracle, Servers } from './servers.js'

const timeout = 900_000
t.setTimeout(timeout)

t.test("the controllers and the scheduler behave as upstream's", { skip: noOracle, timeout }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  const { upstream, troupe, stop } = await startPlanes(servers)

  // An object that is created without fields never gets field managers.
  const planted = (name, run) => ({
    name,
    family: families.ownership,
    steps: [
      create('ConfigMap', 'needless'),
      create('ConfigMap', 'a', { data: { k: 'v' } }),
      { text: name, run: (space) => run(space, space.plane === troupe) },
    ],
  })
  const path = (space) => `/api/v1/namespaces/${space.namespace}/configmaps/a`
  const involved = (space) => ({ kind: 'ConfigMap', namespace: space.namespace, name: 'a' })
  const differing = [
    planted('object', (space, isOurs) => space.patch('ConfigMap', 'a', { data: { side: String(isOurs) } })),
    planted('event', (space, isOurs) =>
      space.create('Event', 'e', { involvedObject: involved(space), reason: isOurs ? 'Ours' : 'Theirs' }),
    ),
    planted('manager', (space, isOurs) =>
      space.plane.request('PATCH', `${path(space)}?fieldManager=${isOurs}`, { data: { a: 'b' } }, 'merge-patch+json'),
    ),
  ]
  const generated = namesOf('1', Object.keys(families).length).map(sequenceNamed)
  const { different } = await compareControllers([upstream, troupe], [...differing, ...generated]).finally(stop)
  servers.check()

  const [object, event, manager, ...others] = different
  t.strictSame(others, [], 'the generated sequences agree')
  t.equal(
    object.text,
    '1. create ConfigMap/a {data:{k:v}}\n2. object\nConfigMap/a.data.side: "false" → "true"',
    'the needless step is left out',
  )
  t.match(event.text, /^1\. event\nevent ConfigMap\/a .*Theirs.* → undefined\nevent .*Ours.*: undefined → /)
  t.match(manager.text, /^managers\.ConfigMap\/a\.false:Update: .* → undefined$/m)
})
