/** The DRA allocator finds devices for claims, or reports why it cannot. */
import t from 'tap'
import { createAllocator } from '../../../../src/kubernetes/api/devices/allocator.js'
import { devicesInUse } from '../../../../src/kubernetes/api/devices/in-use.js'
import { createDeviceSelectors } from '../../../../src/kubernetes/api/devices/selectors.js'
import type { AllocationResult } from '../../../../src/kubernetes/api/types/resource-v1.js'
import { type Case, cases, classes, here } from './cases.js'

const selectors = createDeviceSelectors()

function allocate({ slices, claims, allocated = [] }: Case, isOver?: () => boolean): readonly string[] | string {
  const result = createAllocator({
    slices,
    inUse: devicesInUse(allocated),
    selectors,
    deviceClass: (name) => classes.find(({ metadata }) => metadata.name === name),
    shareId: () => 'a-share',
  }).allocate(here, claims, isOver)
  if (result.type !== 'allocated') return result.type === 'none' ? result.reason : result.message
  return result.allocations.flatMap(described)
}

function described({ devices, nodeSelector }: AllocationResult): string[] {
  const [term] = nodeSelector?.nodeSelectorTerms ?? []
  const place = (term?.matchExpressions ?? []).map(({ key, operator, values }) => `where ${key} ${operator} ${values}`)
  return [
    ...(devices?.results ?? []).map(({ request, pool, device, consumedCapacity }) => {
      const [amount] = Object.entries(consumedCapacity ?? {})
      return `${request}: ${pool}/${device}${amount ? ` (${amount.join(' ')})` : ''}`
    }),
    ...(nodeSelector ? place : ['anywhere']),
  ]
}

t.test('each case gets the expected devices or error', async (t) => {
  for (const [name, one] of Object.entries(cases)) t.strictSame(allocate(one), one.gets, name)
})

t.test('a search that takes too long is abandoned', async (t) => {
  let steps = 0
  const one = cases['more devices than are available'] as Case
  t.equal(
    allocate(one, () => steps++ === 2),
    'node here: timed out trying to allocate devices',
  )
})

t.test('an allocation records the class’s and the claim’s configuration, with the requests it applies to', async (t) => {
  const config = (i: number) => ({ opaque: { driver: 'gpu.example.com', parameters: { i } } })
  const [given] = classes
  const { slices, claims } = cases['two claims'] as Case
  const [claim] = claims
  if (!given || !claim) throw new Error('the case has no class or claim')
  const requests = ['a', 'b'].map((name) => ({ name, exactly: { deviceClassName: 'any' } }))
  const result = createAllocator({
    slices,
    inUse: devicesInUse([]),
    selectors,
    deviceClass: () => ({ ...given, spec: { config: [config(1)] } }),
    shareId: () => '',
  }).allocate(here, [{ ...claim, spec: { devices: { requests, config: [{ requests: ['b'], ...config(2) }, config(3)] } } }])
  t.match(result, {
    allocations: [
      {
        devices: {
          config: [
            { source: 'FromClass', requests: ['a', 'b'], ...config(1) },
            { source: 'FromClaim', requests: ['b'], ...config(2) },
            { source: 'FromClaim', ...config(3) },
          ],
        },
      },
    ],
  })
})
