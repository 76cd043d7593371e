/** A file with too many entries is refused. test/finders/manifests/limits.test.ts covers the same for `troupe check`. */
import { join } from 'node:path'
import t from 'tap'
import { withManifests } from '../../../src/cli/commands/plan-manifests.js'
import { readConfig } from '../../../src/cli/config.js'
import { readManifests } from '../../../src/cluster/threads/handle/drivers/manifests.js'
import { parsePlanText } from '../../../src/faults/plan/parse-plan.js'
import { readSample } from '../../../src/finders/hunt/explore/sample.js'
import { readPlan } from '../../../src/finders/hunt/search/plans.js'
import { readWorkload } from '../../../src/finders/hunt/workload.js'
import { toYaml } from '../../../src/kubernetes/api/codec/yaml-text.js'
import { readDocument } from '../../../src/kubernetes/client/drivers/user-file.js'
import { broken, many, objects, reachedEnd } from '../../support/oversized.js'

const fileOf = (t, text: string) => join(t.testdir({ 'a.yaml': text }), 'a.yaml')
const apply = (manifests: unknown) => ({ steps: [{ fault: { type: 'apply', manifests } }] })

t.test('the manifests of a sample or a step are read up to their limit, and no further', async (t) => {
  const file = (count: number) => fileOf(t, objects(count).map(toYaml).join('---\n') + broken)
  for (const [max, message, read] of [
    [100, /1 to 100 objects/, (n) => readSample(file(n), { readManifests })],
    [1_000, /steps\[0\].fault.manifests has 1001 or more objects/, (n) => withManifests(apply(file(n)), '.')],
  ]) {
    await t.rejects(read(max), reachedEnd)
    await t.rejects(read(max + 1), { message })
  }
})

t.test('a file that may have one document is not read past the second', async (t) => {
  const text = `a: 1\n---\nb: 2\n---\nc: 3${broken}`
  await t.rejects(readDocument(fileOf(t, text)), /expected one YAML document/)
  await t.rejects(readConfig(fileOf(t, text), {}), /several YAML documents/)
  t.throws(() => parsePlanText(text), /either one plan or/)
})

t.test('workloads, plans and configuration files are refused above their limits', async (t) => {
  const file = (value: unknown) => fileOf(t, toYaml(value))
  const names = (count: number) => many(count, String)
  const plan = async (value: unknown) => parsePlanText(toYaml(value))
  const templates = [
    { name: 'all', templateType: 'Parallel', children: names(1_000) },
    ...many(1_000, (name) => ({ name, templateType: 'Suspend', deadline: '1s' })),
  ]
  const workflow = { apiVersion: 'chaos-mesh.org/v1alpha1', kind: 'Workflow', metadata: { name: 'a' }, spec: { entry: 'all', templates } }
  const point = { fault: 'crash', boundary: 'after', key: 'a' }
  const kindFile = { apiVersion: 'kind.x-k8s.io/v1alpha4', kind: 'Cluster', nodes: many(2_001, () => ({ role: 'worker' })) }
  await t.rejects(readWorkload(file(names(1_001)), { readDocument }), /1 to 1000 steps/)
  await t.rejects(readWorkload(file({ steps: names(1_001) }), { readDocument }), /1 to 1000 steps/)
  await t.rejects(plan({ name: 'a', duration: '9s', ...apply(objects(1_001)) }), /steps\[0\].fault.manifests has 1001 objects/)
  await t.rejects(plan({ clients: names(9) }), /at most 8/)
  await t.rejects(readPlan(file({ clients: names(9) }), { readDocument }), /a\.yaml.*at most 8/)
  await t.rejects(readPlan(file({ kind: 'HuntPlan', point, morePoints: names(101) }), { readDocument }), /a\.yaml.*at most 100 points/)
  await t.rejects(plan(workflow), /more than 1000 nodes/)
  await t.rejects(readConfig(file(kindFile), {}), /more than 2000 nodes/)
})
