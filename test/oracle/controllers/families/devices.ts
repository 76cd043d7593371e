/** The allocation of devices by the scheduler, and their release. */
import type { Loose } from '../../../kubernetes/apiserver/golden/replay.js'
import { endPod } from '../kubelet.js'
import { create, createPod, type Family, hurried, isRunning, nodeNames, onNodes, onPod, remove, type Step } from '../steps.js'

const driver = '{ns}.test'
const where = (expression: string): object => ({ selectors: [{ cel: { expression } }] })

/** Kubernetes 1.34 may never come to rest when a finished pod shares its claim. */
const hasOwnClaim = (pod: Loose): boolean => isRunning(pod) && pod.spec.resourceClaims[0].resourceClaimTemplateName !== undefined

export const devices: Family = {
  quietMs: 1_400,
  hasNodes: true,
  generate(random) {
    const nodes = nodeNames.slice(0, 2)
    const model = (): string => random.pick(['small', 'large'])
    function slice(nodeName: string): Step {
      const list = Array.from({ length: random.between(1, 3) }, (_, i) => ({ name: `d${i}`, attributes: { model: { string: model() } } }))
      const pool = { name: nodeName, generation: 1, resourceSliceCount: 1 }
      return create('ResourceSlice', nodeName, { spec: { driver, nodeName, pool, devices: list } })
    }
    const wanted = (): object => ({
      deviceClassName: '{ns}',
      ...random.pick([{}, {}, { count: 2 }, { allocationMode: 'All' }, where(`device.attributes['${driver}'].model == '${model()}'`)]),
    })
    function claimSpec(): object {
      // Kubernetes 1.34 can fail to allocate `All` for a subrequest after the first.
      const firstAvailable = [
        { name: 'x', ...wanted() },
        { name: 'y', ...wanted(), allocationMode: undefined },
      ]
      const request = random.pick([{ exactly: wanted() }, { firstAvailable }])
      const constraints = random.chance(0.3) ? [{ matchAttribute: `${driver}/model` }] : undefined
      return { devices: { requests: [{ name: 'r', ...request }], constraints } }
    }
    const claim = (): Step => create('ResourceClaim', 'c', { spec: claimSpec() })
    const podName = (): string => random.pick(['p', 'q', 'r'])
    function pod(): Step {
      const source = random.pick([{ resourceClaimTemplateName: 't' }, { resourceClaimName: 'c' }])
      return createPod(podName(), { ...onNodes([random.pick(nodes)]), resourceClaims: [{ name: 'gpu', ...source }] })
    }
    const config = random.pick([undefined, [{ opaque: { driver, parameters: { mode: 'shared' } } }]])
    return {
      first: [
        create('DeviceClass', '{ns}', { spec: { ...where(`device.driver == '${driver}'`), config } }),
        ...nodes.map(slice),
        create('ResourceClaimTemplate', 't', { spec: { spec: claimSpec() } }),
        claim(),
        pod(),
      ],
      next: [
        pod,
        pod,
        () => hurried(random, remove('Pod', podName())),
        () => onPod(random, 'exit with 0', (space, one) => endPod(space, one, 0), hasOwnClaim),
        () => random.pick([claim(), remove('ResourceClaim', 'c')]),
        () => random.pick([slice(nodes[0]), remove('ResourceSlice', nodes[0])]),
      ],
    }
  },
}
