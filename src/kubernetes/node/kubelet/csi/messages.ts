/** The methods and fields of CSI's Node service (csi.v1) and of kubelet plugin registration that Troupe uses. */

export const nodeCapabilities = { stage: 1, expand: 3, multiWriter: 5, mountGroup: 6 } as const

export const accessModes = {
  singleNodeWriter: 1,
  multiNodeReaderOnly: 3,
  multiNodeMultiWriter: 5,
  singleNodeSingleWriter: 6,
  singleNodeMultiWriter: 7,
} as const

export const registrationService = {
  name: 'pluginregistration.Registration',
  methods: {
    GetInfo: [{}, { type: [1, 'string'], name: [2, 'string'], endpoint: [3, 'string'], versions: [4, 'string', 'repeated'] }],
    NotifyRegistrationStatus: [{ registered: [1, 'bool'], error: [2, 'string'] }, {}],
  },
} as const

export const capability = {
  block: [1, {}],
  mount: [2, { fsType: [1, 'string'], mountFlags: [2, 'string', 'repeated'], mountGroup: [3, 'string'] }],
  accessMode: [3, { mode: [1, 'int32'] }],
} as const

const volumeId = [1, 'string'] as const
const attached = { volumeId, publishContext: [2, 'map'], stagingPath: [3, 'string'] } as const

export const stageRequest = { ...attached, capability: [4, capability], secrets: [5, 'map'], volumeContext: [6, 'map'] } as const

export const publishRequest = {
  ...attached,
  targetPath: [4, 'string'],
  capability: [5, capability],
  readOnly: [6, 'bool'],
  secrets: [7, 'map'],
  volumeContext: [8, 'map'],
} as const

const expandRequest = {
  volumeId,
  targetPath: [2, 'string'],
  capacity: [3, { requiredBytes: [1, 'int64'] }],
  stagingPath: [4, 'string'],
  capability: [5, capability],
  secrets: [6, 'map'],
} as const

export const nodeService = {
  name: 'csi.v1.Node',
  methods: {
    NodeGetInfo: [{}, { nodeId: [1, 'string'], maxVolumes: [2, 'int64'], topology: [3, { segments: [1, 'map'] }] }],
    NodeGetCapabilities: [{}, { capabilities: [1, { rpc: [1, { type: [1, 'int32'] }] }, 'repeated'] }],
    NodeStageVolume: [stageRequest, {}],
    NodeUnstageVolume: [{ volumeId, stagingPath: [2, 'string'] }, {}],
    NodePublishVolume: [publishRequest, {}],
    NodeUnpublishVolume: [{ volumeId, targetPath: [2, 'string'] }, {}],
    NodeExpandVolume: [expandRequest, {}],
  },
} as const
