/** The device plugin API (k8s.io/kubelet/pkg/apis/deviceplugin/v1beta1). */
import type { Received } from '../../runtime/message-table.js'

export const apiVersion = 'v1beta1'

const registerRequest = { version: [1, 'string'], endpoint: [2, 'string'], resource: [3, 'string'] } as const
const options = { needsPreStart: [1, 'bool'], hasPreferences: [2, 'bool'] } as const
const ids = { ids: [1, 'string', 'repeated'] } as const
const idsByContainer = { containers: [1, ids, 'repeated'] } as const
const choice = { available: [1, 'string', 'repeated'], mustInclude: [2, 'string', 'repeated'], size: [3, 'int32'] } as const
const paths = { containerPath: [1, 'string'], hostPath: [2, 'string'] } as const
const containerEdits = {
  env: [1, 'map'],
  mounts: [2, { ...paths, readOnly: [3, 'bool'] }, 'repeated'],
  devices: [3, { ...paths, permissions: [3, 'string'] }, 'repeated'],
  annotations: [4, 'map'],
  cdiDevices: [5, { name: [1, 'string'] }, 'repeated'],
} as const

export const kubeletService = { name: 'v1beta1.Registration', methods: { Register: [registerRequest, {}] } } as const

export const listAndWatch = {
  path: '/v1beta1.DevicePlugin/ListAndWatch',
  request: {},
  response: { devices: [1, { id: [1, 'string'], health: [2, 'string'] }, 'repeated'] },
} as const

export const pluginService = {
  name: 'v1beta1.DevicePlugin',
  methods: {
    GetDevicePluginOptions: [{}, options],
    GetPreferredAllocation: [{ containers: [1, choice, 'repeated'] }, idsByContainer],
    Allocate: [idsByContainer, { containers: [1, containerEdits, 'repeated'] }],
    PreStartContainer: [ids, {}],
  },
} as const

export type RegisterRequest = Received<typeof registerRequest>
export type PluginOptions = Received<typeof options>
export type DeviceList = Received<typeof listAndWatch.response>
export type ContainerEdits = Received<typeof containerEdits>
