/** A file with too many entries is refused before it is parsed. The tests in sim/manifests/limits cover the same for `troupe check`. */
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
import { broken, many, objects, reachedParser } from '../../support/oversized.js'

t.test('samples, workloads, plans and configuration files reach the parser at their limit, and are refused above it', async (t) => {
  // `broken` makes the parser fail, so the error shows whether the file reached the parser.
  const file = (value: unknown) => join(t.testdir({ 'a.yaml': broken + toYaml(value) }), 'a.yaml')
  const names = (count: number) => many(count, String)
  const plan = async (value: unknown) => parsePlanText(broken + toYaml(value))
  const apply = (manifests: unknown) => ({ steps: [{ fault: { type: 'apply', manifests } }] })
  for (const [max, message, read] of [
    [100, /1 to 100 objects/, (n) => readSample(file(objects(n)), { readManifests })],
    [1_000, /1 to 1000 steps/, (n) => readWorkload(file(names(n)), { readDocument })],
    [1_000, /1 to 1000 steps/, (n) => readWorkload(file({ steps: names(n) }), { readDocument })],
    [1_000, /steps\[0\].fault.manifests has 1001 or more objects/, (n) => plan(apply(objects(n)))],
    [1_000, /steps\[0\].fault.manifests has 1001 or more objects/, (n) => withManifests(apply(file(objects(n))), '.')],
    [8, /at most 8/, (n) => plan({ clients: names(n) })],
    [8, /a\.yaml.*at most 8/, (n) => readPlan(file({ clients: names(n) }), { readDocument })],
    [100, /a\.yaml.*at most 100 points/, (n) => readPlan(file({ kind: 'HuntPlan', morePoints: names(n) }), { readDocument })],
    [1_000, /more than 1000 nodes/, (n) => plan({ spec: { entry: 'all', templates: [{ name: 'all', children: names(n - 1) }] } })],
    [2_000, /more than 2000 nodes/, (n) => readConfig(file({ nodes: names(n) }), {})],
  ]) {
    await t.rejects(read(max), reachedParser)
    await t.rejects(read(max + 1), { message })
  }
})
