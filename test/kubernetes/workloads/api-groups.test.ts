/**
 * Conformance tests for API groups: discovery and the verbs of their resources. Each test is named after the upstream test that it follows.
 */
import t from 'tap'
import { nodes, resourceType } from '../../../src/kubernetes/client/resources.js'
import type { Loose } from '../../support/resource-harness.js'
import { playTests, type Tools } from '../../support/simulated-cluster.js'
import { checkApi, update } from './api-operations.js'

t.setTimeout(120_000)

const flowControl = (plural: string, kind: string) => resourceType('flowcontrol.apiserver.k8s.io/v1', plural, kind, false)
const devices = (plural: string, kind: string, namespaced = false) => resourceType('resource.k8s.io/v1', plural, kind, namespaced)
const priorityClasses = resourceType('scheduling.k8s.io/v1', 'priorityclasses', 'PriorityClass', false)
const read = ({ client }: Tools, path: string) => client.raw({ method: 'GET', path }) as Promise<Loose>
const deviceRequests = { devices: { requests: [{ name: 'one', exactly: { deviceClassName: 'gpu.example.com' } }] } }

t.test('API groups', async (t) => {
  await playTests(t, 'conformance/groups', {
    'Confirm a server version': async (t, given) => {
      const { major, minor } = await read(given, '/version')
      t.match(major, /^\d+$/)
      t.match(minor, /^\d+$/)
    },
    'Discovery, confirm the groupVerion and a resourcefrom each apiGroup': async (t, given) => {
      for (const { versions } of (await read(given, '/apis')).groups)
        for (const { groupVersion } of versions) {
          const found = await read(given, `/apis/${groupVersion}`)
          t.equal(found.groupVersion, groupVersion)
          t.ok(found.resources.length > 0, `${groupVersion} has resources`)
        }
    },
    'Discovery, confirm the PreferredVersion for each api group': async (t, given) => {
      const { groups } = await read(given, '/apis')
      t.ok(groups.length > 0)
      for (const { name } of groups) {
        const { preferredVersion, versions } = await read(given, `/apis/${name}`)
        t.ok(
          versions.some(({ groupVersion }: Loose) => groupVersion === preferredVersion.groupVersion),
          name,
        )
      }
    },
    'Priority and Fairness FlowSchema API': (t, given) =>
      checkApi(t, given, {
        resource: flowControl('flowschemas', 'FlowSchema'),
        make: () => ({ spec: { matchingPrecedence: 10_000, priorityLevelConfiguration: { name: 'global-default' } } }),
        subresources: ['status'],
      }),
    'Priority and Fairness PriorityLevelConfiguration API': (t, given) =>
      checkApi(t, given, {
        resource: flowControl('prioritylevelconfigurations', 'PriorityLevelConfiguration'),
        make: () => ({ spec: { type: 'Limited', limited: { nominalConcurrencyShares: 2, limitResponse: { type: 'Reject' } } } }),
        subresources: ['status'],
      }),
    'RuntimeClass API': (t, given) =>
      checkApi(t, given, {
        resource: resourceType('node.k8s.io/v1', 'runtimeclasses', 'RuntimeClass', false),
        make: () => ({ handler: 'e2e' }),
      }),
    'CRUD operations for deviceclasses': (t, given) =>
      checkApi(t, given, {
        resource: devices('deviceclasses', 'DeviceClass'),
        make: () => ({ spec: { selectors: [{ cel: { expression: 'device.driver == "e2e.example.com"' } }] } }),
      }),
    'CRUD operations for resourceclaims': (t, given) =>
      checkApi(t, given, {
        resource: devices('resourceclaims', 'ResourceClaim', true),
        make: () => ({ spec: deviceRequests }),
        subresources: ['status'],
      }),
    'CRUD operations for resourceclaimtemplates': (t, given) =>
      checkApi(t, given, {
        resource: devices('resourceclaimtemplates', 'ResourceClaimTemplate', true),
        make: () => ({ spec: { spec: deviceRequests } }),
      }),
    'CRUD operations for resoureslices': (t, given) =>
      checkApi(t, given, {
        resource: devices('resourceslices', 'ResourceSlice'),
        make: (name) => ({
          spec: {
            driver: 'e2e.example.com',
            allNodes: true,
            pool: { name, generation: 1, resourceSliceCount: 1 },
            devices: [{ name: 'one' }],
          },
        }),
      }),
    'Scheduler, Verify PriorityClass endpoints': async (t, given) => {
      const { client, create, get, refused, remove } = given
      for (const [i, name] of ['p1', 'p2'].entries()) await create(priorityClasses, { metadata: { name }, value: i + 1 })
      const patch = (fields: Loose) => client.patch(priorityClasses, 'p1', 'strategic', fields)
      const change = (fields: Loose) => update(given, priorityClasses, 'p2', (one) => void Object.assign(one, fields))
      for (const changed of [patch({ value: 10 }), change({ value: 20 })])
        t.match(await refused(changed), /value: Forbidden: may not be changed/)
      await patch({ description: 'patched' })
      await change({ description: 'updated' })
      t.match(await get(priorityClasses, 'p1'), { value: 1, description: 'patched' })
      t.match(await get(priorityClasses, 'p2'), { value: 2, description: 'updated' })
      const listed = (await client.list(priorityClasses)).items.map(({ metadata }) => metadata.name)
      t.ok(listed.includes('p1') && listed.includes('p2'))
      for (const name of ['p1', 'p2']) await remove(priorityClasses, name)
    },
    'Node, resource lifecycle': async (t, given) => {
      const { client, create, get, remove, gone } = given
      const name = 'e2e-fake-node'
      t.equal((await create(nodes, { metadata: { name } })).metadata.name, name)
      t.equal((await get(nodes, name)).metadata.name, name)
      await client.patch(nodes, name, 'strategic', { metadata: { labels: { [name]: 'patched' } } })
      const labelSelector = `${name}=patched`
      t.match((await client.list(nodes, { labelSelector })).items, [{ metadata: { name } }])
      const updated = await update(given, nodes, name, ({ metadata }) => void (metadata.labels[name] = 'updated'))
      t.equal(updated.metadata.labels[name], 'updated')
      await remove(nodes, name)
      await gone(nodes, name)
    },
  })
})
