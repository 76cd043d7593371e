/** What the newest release serves only when it is told to: types by group-version, resources, and where these versions stand among all. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
import { admissionregistrationV1alpha1 } from './admissionregistration-v1alpha1.js'
import { admissionregistrationV1beta1 } from './admissionregistration-v1beta1.js'
import { apiserverinternalV1alpha1 } from './apiserverinternal-v1alpha1.js'
import { certificatesV1alpha1 } from './certificates-v1alpha1.js'
import { certificatesV1beta1 } from './certificates-v1beta1.js'
import { coordinationV1alpha2 } from './coordination-v1alpha2.js'
import { coordinationV1beta1 } from './coordination-v1beta1.js'
import { networkingV1beta1 } from './networking-v1beta1.js'
import { resourceV1alpha3 } from './resource-v1alpha3.js'
import { resourceV1beta1 } from './resource-v1beta1.js'
import { resourceV1beta2 } from './resource-v1beta2.js'
import { schedulingV1alpha2 } from './scheduling-v1alpha2.js'
import { storageV1beta1 } from './storage-v1beta1.js'
import { storagemigrationV1beta1 } from './storagemigration-v1beta1.js'

export const disabledTables: Readonly<Record<string, string>> = {
  'admissionregistration.k8s.io/v1alpha1': admissionregistrationV1alpha1,
  'admissionregistration.k8s.io/v1beta1': admissionregistrationV1beta1,
  'internal.apiserver.k8s.io/v1alpha1': apiserverinternalV1alpha1,
  'certificates.k8s.io/v1alpha1': certificatesV1alpha1,
  'certificates.k8s.io/v1beta1': certificatesV1beta1,
  'coordination.k8s.io/v1alpha2': coordinationV1alpha2,
  'coordination.k8s.io/v1beta1': coordinationV1beta1,
  'networking.k8s.io/v1beta1': networkingV1beta1,
  'resource.k8s.io/v1alpha3': resourceV1alpha3,
  'resource.k8s.io/v1beta1': resourceV1beta1,
  'resource.k8s.io/v1beta2': resourceV1beta2,
  'scheduling.k8s.io/v1alpha2': schedulingV1alpha2,
  'storage.k8s.io/v1beta1': storageV1beta1,
  'storagemigration.k8s.io/v1beta1': storagemigrationV1beta1,
}

export const disabledResources = `# certificates.k8s.io/v1beta1
clustertrustbundles ClusterTrustBundle c clustertrustbundle - - create,delete,deletecollection,get,list,patch,update,watch v5yhuVertL4= -
podcertificaterequests PodCertificateRequest n podcertificaterequest - - create,delete,deletecollection,get,list,patch,update,watch wYA9yXQH8fg= -
podcertificaterequests/status PodCertificateRequest n - - - get,patch,update - -
# certificates.k8s.io/v1alpha1
clustertrustbundles ClusterTrustBundle c clustertrustbundle - - create,delete,deletecollection,get,list,patch,update,watch v5yhuVertL4= -
# networking.k8s.io/v1beta1
ipaddresses IPAddress c ipaddress ip - create,delete,deletecollection,get,list,patch,update,watch 3f/plJFChNE= -
servicecidrs ServiceCIDR c servicecidr - - create,delete,deletecollection,get,list,patch,update,watch gNLvruQhW2g= -
servicecidrs/status ServiceCIDR c - - - get,patch,update - -
# storage.k8s.io/v1beta1
volumeattributesclasses VolumeAttributesClass c volumeattributesclass vac - create,delete,deletecollection,get,list,patch,update,watch tIjydgKBC5w= -
# admissionregistration.k8s.io/v1beta1
mutatingadmissionpolicies MutatingAdmissionPolicy c mutatingadmissionpolicy - api-extensions create,delete,deletecollection,get,list,patch,update,watch LYmCf+UMVdg= -
mutatingadmissionpolicybindings MutatingAdmissionPolicyBinding c mutatingadmissionpolicybinding - api-extensions create,delete,deletecollection,get,list,patch,update,watch 90V5FRZZ3Zg= -
# admissionregistration.k8s.io/v1alpha1
mutatingadmissionpolicies MutatingAdmissionPolicy c mutatingadmissionpolicy - api-extensions create,delete,deletecollection,get,list,patch,update,watch LYmCf+UMVdg= -
mutatingadmissionpolicybindings MutatingAdmissionPolicyBinding c mutatingadmissionpolicybinding - api-extensions create,delete,deletecollection,get,list,patch,update,watch 90V5FRZZ3Zg= -
# scheduling.k8s.io/v1alpha2
podgroups PodGroup n podgroup - - create,delete,deletecollection,get,list,patch,update,watch YYgX3v5V204= -
podgroups/status PodGroup n - - - get,patch,update - -
workloads Workload n workload - - create,delete,deletecollection,get,list,patch,update,watch vSX7gJe5Mx8= -
# coordination.k8s.io/v1beta1
leasecandidates LeaseCandidate n leasecandidate - - create,delete,deletecollection,get,list,patch,update,watch lvME0iHWE20= -
# coordination.k8s.io/v1alpha2
leasecandidates LeaseCandidate n leasecandidate - - create,delete,deletecollection,get,list,patch,update,watch lvME0iHWE20= -
# resource.k8s.io/v1beta2
deviceclasses DeviceClass c deviceclass - - create,delete,deletecollection,get,list,patch,update,watch Yk2PTc1Ybxk= -
devicetaintrules DeviceTaintRule c devicetaintrule - - create,delete,deletecollection,get,list,patch,update,watch DJ3UJ0fj8MI= -
devicetaintrules/status DeviceTaintRule c - - - get,patch,update - -
resourceclaims ResourceClaim n resourceclaim - - create,delete,deletecollection,get,list,patch,update,watch wgAZaHcZxUg= -
resourceclaims/status ResourceClaim n - - - get,patch,update - -
resourceclaimtemplates ResourceClaimTemplate n resourceclaimtemplate - - create,delete,deletecollection,get,list,patch,update,watch TuzjC49aUfM= -
resourceslices ResourceSlice c resourceslice - - create,delete,deletecollection,get,list,patch,update,watch KsC072WgaEY= -
# resource.k8s.io/v1beta1
deviceclasses DeviceClass c deviceclass - - create,delete,deletecollection,get,list,patch,update,watch Yk2PTc1Ybxk= -
resourceclaims ResourceClaim n resourceclaim - - create,delete,deletecollection,get,list,patch,update,watch wgAZaHcZxUg= -
resourceclaims/status ResourceClaim n - - - get,patch,update - -
resourceclaimtemplates ResourceClaimTemplate n resourceclaimtemplate - - create,delete,deletecollection,get,list,patch,update,watch TuzjC49aUfM= -
resourceslices ResourceSlice c resourceslice - - create,delete,deletecollection,get,list,patch,update,watch KsC072WgaEY= -
# resource.k8s.io/v1alpha3
devicetaintrules DeviceTaintRule c devicetaintrule - - create,delete,deletecollection,get,list,patch,update,watch DJ3UJ0fj8MI= -
devicetaintrules/status DeviceTaintRule c - - - get,patch,update - -
resourcepoolstatusrequests ResourcePoolStatusRequest c resourcepoolstatusrequest - - create,delete,deletecollection,get,list,patch,update,watch iy583CtMwdY= -
resourcepoolstatusrequests/status ResourcePoolStatusRequest c - - - get,patch,update - -
# internal.apiserver.k8s.io/v1alpha1
storageversions StorageVersion c storageversion - - create,delete,deletecollection,get,list,patch,update,watch c8YZt5U0nPk= -
storageversions/status StorageVersion c - - - get,patch,update - -
# storagemigration.k8s.io/v1beta1
storageversionmigrations StorageVersionMigration c storageversionmigration - - create,delete,deletecollection,get,list,patch,update,watch pCjmmKOkLy4= -
storageversionmigrations/status StorageVersionMigration c - - - get,patch,update - -`

/** All group-versions in the order of discovery. */
export const order = `/v1 apiregistration.k8s.io/v1 apps/v1 events.k8s.io/v1 authentication.k8s.io/v1 authorization.k8s.io/v1 autoscaling/v2 autoscaling/v1 batch/v1 certificates.k8s.io/v1 certificates.k8s.io/v1beta1 certificates.k8s.io/v1alpha1 networking.k8s.io/v1 networking.k8s.io/v1beta1 policy/v1 rbac.authorization.k8s.io/v1 storage.k8s.io/v1 storage.k8s.io/v1beta1 admissionregistration.k8s.io/v1 admissionregistration.k8s.io/v1beta1 admissionregistration.k8s.io/v1alpha1 apiextensions.k8s.io/v1 scheduling.k8s.io/v1 scheduling.k8s.io/v1alpha2 coordination.k8s.io/v1 coordination.k8s.io/v1beta1 coordination.k8s.io/v1alpha2 node.k8s.io/v1 discovery.k8s.io/v1 resource.k8s.io/v1 resource.k8s.io/v1beta2 resource.k8s.io/v1beta1 resource.k8s.io/v1alpha3 flowcontrol.apiserver.k8s.io/v1 internal.apiserver.k8s.io/v1alpha1 storagemigration.k8s.io/v1beta1`
