/**
 * PodGroupProtection adds a finalizer that keeps a PodGroup while it has Pods. PodGroupWorkloadExists checks that the referenced Workload
 * template exists (plugin/pkg/admission/scheduling/podgroupprotection, plugin/pkg/admission/podgroup).
 */
import type { KubeObject } from '../../api/meta/object.js'
import type { PodGroup, Workload } from '../../api/types/scheduling-v1alpha2.js'
import { forbiddenBy, isAbout } from './forbidden-by.js'
import type { AdmissionPlugin } from './plugin.js'

const group = 'scheduling.k8s.io'
const finalizer = 'scheduling.k8s.io/podgroup-protection'

export const podGroupProtection: AdmissionPlugin = {
  name: 'PodGroupProtection',
  resources: ['podgroups'],
  admit(attributes) {
    const { operation, object } = attributes
    if (operation !== 'CREATE' || !isAbout(attributes, group, 'podgroups') || !object) return
    const finalizers = object.metadata.finalizers ?? []
    if (!finalizers.includes(finalizer)) object.metadata.finalizers = [...finalizers, finalizer]
  },
}

export const podGroupWorkloadExists: AdmissionPlugin = {
  name: 'PodGroupWorkloadExists',
  resources: ['podgroups'],
  async validate(attributes, { lookup }) {
    const { operation, namespace, object } = attributes
    if (operation !== 'CREATE' || !isAbout(attributes, group, 'podgroups')) return
    const reference = (object as PodGroup & KubeObject).spec.podGroupTemplateRef?.workload
    if (!reference) return
    const { workloadName: name, podGroupTemplateName: template } = reference
    const find = () => lookup.get<Workload>({ group, resource: 'workloads' }, namespace, name)
    if (!find()) await lookup.refresh()
    const workload = find()
    const refuse = (why: string) => forbiddenBy(attributes, `PodGroup rejected: ${why}`)
    if (!workload) throw refuse(`Workload ${JSON.stringify(name)} not found`)
    if (workload.metadata.deletionTimestamp) throw refuse(`Workload ${JSON.stringify(name)} is being deleted`)
    if (!workload.spec.podGroupTemplates.some((one) => one.name === template))
      throw refuse(`PodGroupTemplate ${JSON.stringify(template)} not found in Workload ${JSON.stringify(name)}`)
  },
}
