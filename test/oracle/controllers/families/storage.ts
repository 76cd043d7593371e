/** Binding, protection, expansion and attachment of volumes, and the claims that controllers create for pods. */
import { hostLabel } from '../kubelet.js'
import { create, createPod, edit, exitPod, type Family, hurried, nodeNames, onNodes, remove, type Step } from '../steps.js'

export const volumes: Family = {
  // Upstream's binder runs once a second, and its scheduler polls for a binding as often.
  quietMs: 2_300,
  hasNodes: true,
  generate(random) {
    const storageClassName = '{ns}'
    const [claimName, podName] = [() => random.pick(['c', 'd']), () => random.pick(['p', 'q'])]
    const volumeName = (size: number): string => `{ns}-v${size}`
    function volume(size: number): Step {
      const terms = [{ matchExpressions: [{ key: hostLabel, operator: 'In', values: [nodeNames[size % 2]] }] }]
      const spec = {
        storageClassName,
        accessModes: ['ReadWriteOnce'],
        capacity: { storage: `${size}Gi` },
        persistentVolumeReclaimPolicy: random.pick(['Retain', 'Retain', 'Delete']),
        ...random.pick([{ local: { path: '/unused' } }, { csi: { driver: 'disk.test', volumeHandle: volumeName(size) } }]),
        nodeAffinity: { required: { nodeSelectorTerms: terms } },
      }
      return create('PersistentVolume', volumeName(size), { spec })
    }
    const claimSpec = (): object => ({
      storageClassName,
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: `${random.between(1, 3)}Gi` } },
    })
    const claim = (name: string): Step =>
      create('PersistentVolumeClaim', name, {
        spec: { ...claimSpec(), ...(random.chance(0.2) && { volumeName: volumeName(random.between(1, 3)) }) },
      })
    function pod(name: string): Step {
      const source = random.chance(0.75)
        ? { persistentVolumeClaim: { claimName: claimName() } }
        : { ephemeral: { volumeClaimTemplate: { spec: claimSpec() } } }
      return createPod(name, { ...onNodes([random.pick(nodeNames.slice(0, 2))]), volumes: [{ name: 'v', ...source }] })
    }
    const volumeBindingMode = random.pick(['Immediate', 'WaitForFirstConsumer'])
    const provisioner = random.pick(['disk.test', 'kubernetes.io/no-provisioner'])
    return {
      first: [
        create('StorageClass', storageClassName, { provisioner, volumeBindingMode, allowVolumeExpansion: true }),
        volume(2),
        volume(3),
        claim('c'),
      ],
      next: [
        () => claim(claimName()),
        () => pod(podName()),
        () => pod(podName()),
        () => volume(random.pick([1, 4])),
        () => random.pick([hurried(random, remove('Pod', podName())), exitPod(random, 0)]),
        () => remove('PersistentVolumeClaim', claimName()),
        () =>
          random.pick([
            remove('PersistentVolume', volumeName(random.between(2, 3))),
            edit('PersistentVolume', { claimRef: null }, volumeName(2)),
          ]),
        () => edit('PersistentVolumeClaim', { resources: { requests: { storage: '5Gi' } } }, claimName()),
      ],
    }
  },
}

export const claims: Family = {
  quietMs: 1_400,
  hasNodes: true,
  generate(random) {
    const devices = { requests: [{ name: 'r', exactly: { deviceClassName: 'absent' } }] }
    const podName = (): string => random.pick(['p', 'q'])
    const pod = (): Step =>
      createPod(podName(), {
        ...onNodes(nodeNames.slice(0, 1)),
        resourceClaims: [
          {
            name: 'gpu',
            ...random.pick([{ resourceClaimTemplateName: 't' }, { resourceClaimTemplateName: 't' }, { resourceClaimName: 'c' }]),
          },
        ],
      })
    const claimTemplate = create('ResourceClaimTemplate', 't', { spec: { metadata: { labels: { from: 't' } }, spec: { devices } } })
    const spec = {
      storageClassName: '',
      volumeAttributesClassName: '{ns}',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
    }
    return {
      first: [claimTemplate, create('VolumeAttributesClass', '{ns}', { driverName: 'disk.test', parameters: { speed: 'high' } })],
      next: [
        pod,
        pod,
        () => remove('Pod', podName()),
        () => random.pick([create('ResourceClaim', 'c', { spec: { devices } }), remove('ResourceClaim', 'c')]),
        () => random.pick([create('PersistentVolumeClaim', 'c', { spec }), remove('PersistentVolumeClaim', 'c')]),
        () => remove('VolumeAttributesClass', '{ns}'),
      ],
    }
  },
}
