/** The service of a DRA kubelet plugin (k8s.io/kubelet/pkg/apis/dra). v1 and v1beta1 have the same messages. */

/** The newest first. */
export const draVersions = ['v1', 'v1beta1'] as const

const request = { claims: [1, { namespace: [1, 'string'], uid: [2, 'string'], name: [3, 'string'] }, 'repeated'] } as const
const device = { requestNames: [1, 'string', 'repeated'], cdiDeviceIds: [4, 'string', 'repeated'] } as const

// Each response is a map by claim UID, which on the wire is a list of entries.
const methods = {
  NodePrepareResources: [
    request,
    { claims: [1, { uid: [1, 'string'], result: [2, { devices: [1, device, 'repeated'], error: [2, 'string'] }] }, 'repeated'] },
  ],
  NodeUnprepareResources: [request, { claims: [1, { uid: [1, 'string'], result: [2, { error: [1, 'string'] }] }, 'repeated'] }],
} as const

export const draService = (version: string) => ({ name: `k8s.io.kubelet.pkg.apis.dra.${version}.DRAPlugin`, methods })
