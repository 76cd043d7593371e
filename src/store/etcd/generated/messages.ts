/**
 * The messages and methods of etcd's v3 API: written by test/generators/etcd-messages.mjs, not by hand. A field is "name number type", a
 * repeated one has a star; enumerations are numbers; codec.ts reads the tables.
 */

export const messages = {
  AlarmMember: 'memberID 1 uint64, alarm 2 int32',
  AlarmRequest: 'action 1 int32, memberID 2 uint64, alarm 3 int32',
  AlarmResponse: 'header 1 ResponseHeader, alarms 2 *AlarmMember',
  AuthDisableRequest: '',
  AuthDisableResponse: 'header 1 ResponseHeader',
  AuthEnableRequest: '',
  AuthEnableResponse: 'header 1 ResponseHeader',
  AuthRoleAddRequest: 'name 1 string',
  AuthRoleAddResponse: 'header 1 ResponseHeader',
  AuthRoleDeleteRequest: 'role 1 string',
  AuthRoleDeleteResponse: 'header 1 ResponseHeader',
  AuthRoleGetRequest: 'role 1 string',
  AuthRoleGetResponse: 'header 1 ResponseHeader, perm 2 *Permission',
  AuthRoleGrantPermissionRequest: 'name 1 string, perm 2 Permission',
  AuthRoleGrantPermissionResponse: 'header 1 ResponseHeader',
  AuthRoleListRequest: '',
  AuthRoleListResponse: 'header 1 ResponseHeader, roles 2 *string',
  AuthRoleRevokePermissionRequest: 'role 1 string, key 2 bytes, range_end 3 bytes',
  AuthRoleRevokePermissionResponse: 'header 1 ResponseHeader',
  AuthStatusRequest: '',
  AuthStatusResponse: 'header 1 ResponseHeader, enabled 2 bool, authRevision 3 uint64',
  AuthUserAddRequest: 'name 1 string, password 2 string, options 3 UserAddOptions',
  AuthUserAddResponse: 'header 1 ResponseHeader',
  AuthUserChangePasswordRequest: 'name 1 string, password 2 string',
  AuthUserChangePasswordResponse: 'header 1 ResponseHeader',
  AuthUserDeleteRequest: 'name 1 string',
  AuthUserDeleteResponse: 'header 1 ResponseHeader',
  AuthUserGetRequest: 'name 1 string',
  AuthUserGetResponse: 'header 1 ResponseHeader, roles 2 *string',
  AuthUserGrantRoleRequest: 'user 1 string, role 2 string',
  AuthUserGrantRoleResponse: 'header 1 ResponseHeader',
  AuthUserListRequest: '',
  AuthUserListResponse: 'header 1 ResponseHeader, users 2 *string',
  AuthUserRevokeRoleRequest: 'name 1 string, role 2 string',
  AuthUserRevokeRoleResponse: 'header 1 ResponseHeader',
  AuthenticateRequest: 'name 1 string, password 2 string',
  AuthenticateResponse: 'header 1 ResponseHeader, token 2 string',
  CampaignRequest: 'name 1 bytes, lease 2 int64, value 3 bytes',
  CampaignResponse: 'header 1 ResponseHeader, leader 2 LeaderKey',
  CompactionRequest: 'revision 1 int64, physical 2 bool',
  CompactionResponse: 'header 1 ResponseHeader',
  Compare:
    'result 1 int32, target 2 int32, key 3 bytes, version 4 int64, create_revision 5 int64, mod_revision 6 int64, value 7 bytes, lease 8 int64, range_end 64 bytes',
  DefragmentRequest: '',
  DefragmentResponse: 'header 1 ResponseHeader',
  DeleteRangeRequest: 'key 1 bytes, range_end 2 bytes, prev_kv 3 bool',
  DeleteRangeResponse: 'header 1 ResponseHeader, deleted 2 int64, prev_kvs 3 *KeyValue',
  DowngradeRequest: 'action 1 int32, version 2 string',
  DowngradeResponse: 'header 1 ResponseHeader, version 2 string',
  Event: 'type 1 int32, kv 2 KeyValue, prev_kv 3 KeyValue',
  HashKVRequest: 'revision 1 int64',
  HashKVResponse: 'header 1 ResponseHeader, hash 2 uint32, compact_revision 3 int64',
  HashRequest: '',
  HashResponse: 'header 1 ResponseHeader, hash 2 uint32',
  KeyValue: 'key 1 bytes, create_revision 2 int64, mod_revision 3 int64, version 4 int64, value 5 bytes, lease 6 int64',
  LeaderKey: 'name 1 bytes, key 2 bytes, rev 3 int64, lease 4 int64',
  LeaderRequest: 'name 1 bytes',
  LeaderResponse: 'header 1 ResponseHeader, kv 2 KeyValue',
  LeaseCheckpoint: 'ID 1 int64, remaining_TTL 2 int64',
  LeaseCheckpointRequest: 'checkpoints 1 *LeaseCheckpoint',
  LeaseCheckpointResponse: 'header 1 ResponseHeader',
  LeaseGrantRequest: 'TTL 1 int64, ID 2 int64',
  LeaseGrantResponse: 'header 1 ResponseHeader, ID 2 int64, TTL 3 int64, error 4 string',
  LeaseKeepAliveRequest: 'ID 1 int64',
  LeaseKeepAliveResponse: 'header 1 ResponseHeader, ID 2 int64, TTL 3 int64',
  LeaseLeasesRequest: '',
  LeaseLeasesResponse: 'header 1 ResponseHeader, leases 2 *LeaseStatus',
  LeaseRevokeRequest: 'ID 1 int64',
  LeaseRevokeResponse: 'header 1 ResponseHeader',
  LeaseStatus: 'ID 1 int64',
  LeaseTimeToLiveRequest: 'ID 1 int64, keys 2 bool',
  LeaseTimeToLiveResponse: 'header 1 ResponseHeader, ID 2 int64, TTL 3 int64, grantedTTL 4 int64, keys 5 *bytes',
  LockRequest: 'name 1 bytes, lease 2 int64',
  LockResponse: 'header 1 ResponseHeader, key 2 bytes',
  Member: 'ID 1 uint64, name 2 string, peerURLs 3 *string, clientURLs 4 *string, isLearner 5 bool',
  MemberAddRequest: 'peerURLs 1 *string, isLearner 2 bool',
  MemberAddResponse: 'header 1 ResponseHeader, member 2 Member, members 3 *Member',
  MemberListRequest: 'linearizable 1 bool',
  MemberListResponse: 'header 1 ResponseHeader, members 2 *Member',
  MemberPromoteRequest: 'ID 1 uint64',
  MemberPromoteResponse: 'header 1 ResponseHeader, members 2 *Member',
  MemberRemoveRequest: 'ID 1 uint64',
  MemberRemoveResponse: 'header 1 ResponseHeader, members 2 *Member',
  MemberUpdateRequest: 'ID 1 uint64, peerURLs 2 *string',
  MemberUpdateResponse: 'header 1 ResponseHeader, members 2 *Member',
  MoveLeaderRequest: 'targetID 1 uint64',
  MoveLeaderResponse: 'header 1 ResponseHeader',
  Permission: 'permType 1 int32, key 2 bytes, range_end 3 bytes',
  ProclaimRequest: 'leader 1 LeaderKey, value 2 bytes',
  ProclaimResponse: 'header 1 ResponseHeader',
  PutRequest: 'key 1 bytes, value 2 bytes, lease 3 int64, prev_kv 4 bool, ignore_value 5 bool, ignore_lease 6 bool',
  PutResponse: 'header 1 ResponseHeader, prev_kv 2 KeyValue',
  RangeRequest:
    'key 1 bytes, range_end 2 bytes, limit 3 int64, revision 4 int64, sort_order 5 int32, sort_target 6 int32, serializable 7 bool, keys_only 8 bool, count_only 9 bool, min_mod_revision 10 int64, max_mod_revision 11 int64, min_create_revision 12 int64, max_create_revision 13 int64',
  RangeResponse: 'header 1 ResponseHeader, kvs 2 *KeyValue, more 3 bool, count 4 int64',
  RequestOp: 'request_range 1 RangeRequest, request_put 2 PutRequest, request_delete_range 3 DeleteRangeRequest, request_txn 4 TxnRequest',
  ResignRequest: 'leader 1 LeaderKey',
  ResignResponse: 'header 1 ResponseHeader',
  ResponseHeader: 'cluster_id 1 uint64, member_id 2 uint64, revision 3 int64, raft_term 4 uint64',
  ResponseOp:
    'response_range 1 RangeResponse, response_put 2 PutResponse, response_delete_range 3 DeleteRangeResponse, response_txn 4 TxnResponse',
  Role: 'name 1 bytes, keyPermission 2 *Permission',
  SnapshotRequest: '',
  SnapshotResponse: 'header 1 ResponseHeader, remaining_bytes 2 uint64, blob 3 bytes',
  StatusRequest: '',
  StatusResponse:
    'header 1 ResponseHeader, version 2 string, dbSize 3 int64, leader 4 uint64, raftIndex 5 uint64, raftTerm 6 uint64, raftAppliedIndex 7 uint64, errors 8 *string, dbSizeInUse 9 int64, isLearner 10 bool',
  TxnRequest: 'compare 1 *Compare, success 2 *RequestOp, failure 3 *RequestOp',
  TxnResponse: 'header 1 ResponseHeader, succeeded 2 bool, responses 3 *ResponseOp',
  UnlockRequest: 'key 1 bytes',
  UnlockResponse: 'header 1 ResponseHeader',
  User: 'name 1 bytes, password 2 bytes, roles 3 *string, options 4 UserAddOptions',
  UserAddOptions: 'no_password 1 bool',
  WatchCancelRequest: 'watch_id 1 int64',
  WatchCreateRequest:
    'key 1 bytes, range_end 2 bytes, start_revision 3 int64, progress_notify 4 bool, filters 5 *int32, prev_kv 6 bool, watch_id 7 int64, fragment 8 bool',
  WatchProgressRequest: '',
  WatchRequest: 'create_request 1 WatchCreateRequest, cancel_request 2 WatchCancelRequest, progress_request 3 WatchProgressRequest',
  WatchResponse:
    'header 1 ResponseHeader, watch_id 2 int64, created 3 bool, canceled 4 bool, compact_revision 5 int64, cancel_reason 6 string, fragment 7 bool, events 11 *Event',
} as const

export const methods = {
  'etcdserverpb.Auth/AuthEnable': { request: 'AuthEnableRequest', response: 'AuthEnableResponse', streams: 'none' },
  'etcdserverpb.Auth/AuthDisable': { request: 'AuthDisableRequest', response: 'AuthDisableResponse', streams: 'none' },
  'etcdserverpb.Auth/AuthStatus': { request: 'AuthStatusRequest', response: 'AuthStatusResponse', streams: 'none' },
  'etcdserverpb.Auth/Authenticate': { request: 'AuthenticateRequest', response: 'AuthenticateResponse', streams: 'none' },
  'etcdserverpb.Auth/UserAdd': { request: 'AuthUserAddRequest', response: 'AuthUserAddResponse', streams: 'none' },
  'etcdserverpb.Auth/UserGet': { request: 'AuthUserGetRequest', response: 'AuthUserGetResponse', streams: 'none' },
  'etcdserverpb.Auth/UserList': { request: 'AuthUserListRequest', response: 'AuthUserListResponse', streams: 'none' },
  'etcdserverpb.Auth/UserDelete': { request: 'AuthUserDeleteRequest', response: 'AuthUserDeleteResponse', streams: 'none' },
  'etcdserverpb.Auth/UserChangePassword': {
    request: 'AuthUserChangePasswordRequest',
    response: 'AuthUserChangePasswordResponse',
    streams: 'none',
  },
  'etcdserverpb.Auth/UserGrantRole': { request: 'AuthUserGrantRoleRequest', response: 'AuthUserGrantRoleResponse', streams: 'none' },
  'etcdserverpb.Auth/UserRevokeRole': { request: 'AuthUserRevokeRoleRequest', response: 'AuthUserRevokeRoleResponse', streams: 'none' },
  'etcdserverpb.Auth/RoleAdd': { request: 'AuthRoleAddRequest', response: 'AuthRoleAddResponse', streams: 'none' },
  'etcdserverpb.Auth/RoleGet': { request: 'AuthRoleGetRequest', response: 'AuthRoleGetResponse', streams: 'none' },
  'etcdserverpb.Auth/RoleList': { request: 'AuthRoleListRequest', response: 'AuthRoleListResponse', streams: 'none' },
  'etcdserverpb.Auth/RoleDelete': { request: 'AuthRoleDeleteRequest', response: 'AuthRoleDeleteResponse', streams: 'none' },
  'etcdserverpb.Auth/RoleGrantPermission': {
    request: 'AuthRoleGrantPermissionRequest',
    response: 'AuthRoleGrantPermissionResponse',
    streams: 'none',
  },
  'etcdserverpb.Auth/RoleRevokePermission': {
    request: 'AuthRoleRevokePermissionRequest',
    response: 'AuthRoleRevokePermissionResponse',
    streams: 'none',
  },
  'etcdserverpb.Cluster/MemberAdd': { request: 'MemberAddRequest', response: 'MemberAddResponse', streams: 'none' },
  'etcdserverpb.Cluster/MemberRemove': { request: 'MemberRemoveRequest', response: 'MemberRemoveResponse', streams: 'none' },
  'etcdserverpb.Cluster/MemberUpdate': { request: 'MemberUpdateRequest', response: 'MemberUpdateResponse', streams: 'none' },
  'etcdserverpb.Cluster/MemberList': { request: 'MemberListRequest', response: 'MemberListResponse', streams: 'none' },
  'etcdserverpb.Cluster/MemberPromote': { request: 'MemberPromoteRequest', response: 'MemberPromoteResponse', streams: 'none' },
  'etcdserverpb.KV/Range': { request: 'RangeRequest', response: 'RangeResponse', streams: 'none' },
  'etcdserverpb.KV/Put': { request: 'PutRequest', response: 'PutResponse', streams: 'none' },
  'etcdserverpb.KV/DeleteRange': { request: 'DeleteRangeRequest', response: 'DeleteRangeResponse', streams: 'none' },
  'etcdserverpb.KV/Txn': { request: 'TxnRequest', response: 'TxnResponse', streams: 'none' },
  'etcdserverpb.KV/Compact': { request: 'CompactionRequest', response: 'CompactionResponse', streams: 'none' },
  'etcdserverpb.Lease/LeaseGrant': { request: 'LeaseGrantRequest', response: 'LeaseGrantResponse', streams: 'none' },
  'etcdserverpb.Lease/LeaseRevoke': { request: 'LeaseRevokeRequest', response: 'LeaseRevokeResponse', streams: 'none' },
  'etcdserverpb.Lease/LeaseKeepAlive': { request: 'LeaseKeepAliveRequest', response: 'LeaseKeepAliveResponse', streams: 'both' },
  'etcdserverpb.Lease/LeaseTimeToLive': { request: 'LeaseTimeToLiveRequest', response: 'LeaseTimeToLiveResponse', streams: 'none' },
  'etcdserverpb.Lease/LeaseLeases': { request: 'LeaseLeasesRequest', response: 'LeaseLeasesResponse', streams: 'none' },
  'etcdserverpb.Maintenance/Alarm': { request: 'AlarmRequest', response: 'AlarmResponse', streams: 'none' },
  'etcdserverpb.Maintenance/Status': { request: 'StatusRequest', response: 'StatusResponse', streams: 'none' },
  'etcdserverpb.Maintenance/Defragment': { request: 'DefragmentRequest', response: 'DefragmentResponse', streams: 'none' },
  'etcdserverpb.Maintenance/Hash': { request: 'HashRequest', response: 'HashResponse', streams: 'none' },
  'etcdserverpb.Maintenance/HashKV': { request: 'HashKVRequest', response: 'HashKVResponse', streams: 'none' },
  'etcdserverpb.Maintenance/Snapshot': { request: 'SnapshotRequest', response: 'SnapshotResponse', streams: 'responses' },
  'etcdserverpb.Maintenance/MoveLeader': { request: 'MoveLeaderRequest', response: 'MoveLeaderResponse', streams: 'none' },
  'etcdserverpb.Maintenance/Downgrade': { request: 'DowngradeRequest', response: 'DowngradeResponse', streams: 'none' },
  'etcdserverpb.Watch/Watch': { request: 'WatchRequest', response: 'WatchResponse', streams: 'both' },
  'v3electionpb.Election/Campaign': { request: 'CampaignRequest', response: 'CampaignResponse', streams: 'none' },
  'v3electionpb.Election/Proclaim': { request: 'ProclaimRequest', response: 'ProclaimResponse', streams: 'none' },
  'v3electionpb.Election/Leader': { request: 'LeaderRequest', response: 'LeaderResponse', streams: 'none' },
  'v3electionpb.Election/Observe': { request: 'LeaderRequest', response: 'LeaderResponse', streams: 'responses' },
  'v3electionpb.Election/Resign': { request: 'ResignRequest', response: 'ResignResponse', streams: 'none' },
  'v3lockpb.Lock/Lock': { request: 'LockRequest', response: 'LockResponse', streams: 'none' },
  'v3lockpb.Lock/Unlock': { request: 'UnlockRequest', response: 'UnlockResponse', streams: 'none' },
} as const

/** Every message as TypeScript sees it. 64-bit integers are numbers. */
export interface Messages {
  AlarmMember: AlarmMember
  AlarmRequest: AlarmRequest
  AlarmResponse: AlarmResponse
  AuthDisableRequest: AuthDisableRequest
  AuthDisableResponse: AuthDisableResponse
  AuthEnableRequest: AuthEnableRequest
  AuthEnableResponse: AuthEnableResponse
  AuthRoleAddRequest: AuthRoleAddRequest
  AuthRoleAddResponse: AuthRoleAddResponse
  AuthRoleDeleteRequest: AuthRoleDeleteRequest
  AuthRoleDeleteResponse: AuthRoleDeleteResponse
  AuthRoleGetRequest: AuthRoleGetRequest
  AuthRoleGetResponse: AuthRoleGetResponse
  AuthRoleGrantPermissionRequest: AuthRoleGrantPermissionRequest
  AuthRoleGrantPermissionResponse: AuthRoleGrantPermissionResponse
  AuthRoleListRequest: AuthRoleListRequest
  AuthRoleListResponse: AuthRoleListResponse
  AuthRoleRevokePermissionRequest: AuthRoleRevokePermissionRequest
  AuthRoleRevokePermissionResponse: AuthRoleRevokePermissionResponse
  AuthStatusRequest: AuthStatusRequest
  AuthStatusResponse: AuthStatusResponse
  AuthUserAddRequest: AuthUserAddRequest
  AuthUserAddResponse: AuthUserAddResponse
  AuthUserChangePasswordRequest: AuthUserChangePasswordRequest
  AuthUserChangePasswordResponse: AuthUserChangePasswordResponse
  AuthUserDeleteRequest: AuthUserDeleteRequest
  AuthUserDeleteResponse: AuthUserDeleteResponse
  AuthUserGetRequest: AuthUserGetRequest
  AuthUserGetResponse: AuthUserGetResponse
  AuthUserGrantRoleRequest: AuthUserGrantRoleRequest
  AuthUserGrantRoleResponse: AuthUserGrantRoleResponse
  AuthUserListRequest: AuthUserListRequest
  AuthUserListResponse: AuthUserListResponse
  AuthUserRevokeRoleRequest: AuthUserRevokeRoleRequest
  AuthUserRevokeRoleResponse: AuthUserRevokeRoleResponse
  AuthenticateRequest: AuthenticateRequest
  AuthenticateResponse: AuthenticateResponse
  CampaignRequest: CampaignRequest
  CampaignResponse: CampaignResponse
  CompactionRequest: CompactionRequest
  CompactionResponse: CompactionResponse
  Compare: Compare
  DefragmentRequest: DefragmentRequest
  DefragmentResponse: DefragmentResponse
  DeleteRangeRequest: DeleteRangeRequest
  DeleteRangeResponse: DeleteRangeResponse
  DowngradeRequest: DowngradeRequest
  DowngradeResponse: DowngradeResponse
  Event: Event
  HashKVRequest: HashKVRequest
  HashKVResponse: HashKVResponse
  HashRequest: HashRequest
  HashResponse: HashResponse
  KeyValue: KeyValue
  LeaderKey: LeaderKey
  LeaderRequest: LeaderRequest
  LeaderResponse: LeaderResponse
  LeaseCheckpoint: LeaseCheckpoint
  LeaseCheckpointRequest: LeaseCheckpointRequest
  LeaseCheckpointResponse: LeaseCheckpointResponse
  LeaseGrantRequest: LeaseGrantRequest
  LeaseGrantResponse: LeaseGrantResponse
  LeaseKeepAliveRequest: LeaseKeepAliveRequest
  LeaseKeepAliveResponse: LeaseKeepAliveResponse
  LeaseLeasesRequest: LeaseLeasesRequest
  LeaseLeasesResponse: LeaseLeasesResponse
  LeaseRevokeRequest: LeaseRevokeRequest
  LeaseRevokeResponse: LeaseRevokeResponse
  LeaseStatus: LeaseStatus
  LeaseTimeToLiveRequest: LeaseTimeToLiveRequest
  LeaseTimeToLiveResponse: LeaseTimeToLiveResponse
  LockRequest: LockRequest
  LockResponse: LockResponse
  Member: Member
  MemberAddRequest: MemberAddRequest
  MemberAddResponse: MemberAddResponse
  MemberListRequest: MemberListRequest
  MemberListResponse: MemberListResponse
  MemberPromoteRequest: MemberPromoteRequest
  MemberPromoteResponse: MemberPromoteResponse
  MemberRemoveRequest: MemberRemoveRequest
  MemberRemoveResponse: MemberRemoveResponse
  MemberUpdateRequest: MemberUpdateRequest
  MemberUpdateResponse: MemberUpdateResponse
  MoveLeaderRequest: MoveLeaderRequest
  MoveLeaderResponse: MoveLeaderResponse
  Permission: Permission
  ProclaimRequest: ProclaimRequest
  ProclaimResponse: ProclaimResponse
  PutRequest: PutRequest
  PutResponse: PutResponse
  RangeRequest: RangeRequest
  RangeResponse: RangeResponse
  RequestOp: RequestOp
  ResignRequest: ResignRequest
  ResignResponse: ResignResponse
  ResponseHeader: ResponseHeader
  ResponseOp: ResponseOp
  Role: Role
  SnapshotRequest: SnapshotRequest
  SnapshotResponse: SnapshotResponse
  StatusRequest: StatusRequest
  StatusResponse: StatusResponse
  TxnRequest: TxnRequest
  TxnResponse: TxnResponse
  UnlockRequest: UnlockRequest
  UnlockResponse: UnlockResponse
  User: User
  UserAddOptions: UserAddOptions
  WatchCancelRequest: WatchCancelRequest
  WatchCreateRequest: WatchCreateRequest
  WatchProgressRequest: WatchProgressRequest
  WatchRequest: WatchRequest
  WatchResponse: WatchResponse
}

export interface AlarmMember {
  memberID: number
  alarm: number
}

export interface AlarmRequest {
  action: number
  memberID: number
  alarm: number
}

export interface AlarmResponse {
  header?: ResponseHeader | undefined
  alarms: readonly AlarmMember[]
}

export type AuthDisableRequest = Record<never, never>

export interface AuthDisableResponse {
  header?: ResponseHeader | undefined
}

export type AuthEnableRequest = Record<never, never>

export interface AuthEnableResponse {
  header?: ResponseHeader | undefined
}

export interface AuthRoleAddRequest {
  name: string
}

export interface AuthRoleAddResponse {
  header?: ResponseHeader | undefined
}

export interface AuthRoleDeleteRequest {
  role: string
}

export interface AuthRoleDeleteResponse {
  header?: ResponseHeader | undefined
}

export interface AuthRoleGetRequest {
  role: string
}

export interface AuthRoleGetResponse {
  header?: ResponseHeader | undefined
  perm: readonly Permission[]
}

export interface AuthRoleGrantPermissionRequest {
  name: string
  perm?: Permission | undefined
}

export interface AuthRoleGrantPermissionResponse {
  header?: ResponseHeader | undefined
}

export type AuthRoleListRequest = Record<never, never>

export interface AuthRoleListResponse {
  header?: ResponseHeader | undefined
  roles: readonly string[]
}

export interface AuthRoleRevokePermissionRequest {
  role: string
  key: Uint8Array
  range_end: Uint8Array
}

export interface AuthRoleRevokePermissionResponse {
  header?: ResponseHeader | undefined
}

export type AuthStatusRequest = Record<never, never>

export interface AuthStatusResponse {
  header?: ResponseHeader | undefined
  enabled: boolean
  authRevision: number
}

export interface AuthUserAddRequest {
  name: string
  password: string
  options?: UserAddOptions | undefined
}

export interface AuthUserAddResponse {
  header?: ResponseHeader | undefined
}

export interface AuthUserChangePasswordRequest {
  name: string
  password: string
}

export interface AuthUserChangePasswordResponse {
  header?: ResponseHeader | undefined
}

export interface AuthUserDeleteRequest {
  name: string
}

export interface AuthUserDeleteResponse {
  header?: ResponseHeader | undefined
}

export interface AuthUserGetRequest {
  name: string
}

export interface AuthUserGetResponse {
  header?: ResponseHeader | undefined
  roles: readonly string[]
}

export interface AuthUserGrantRoleRequest {
  user: string
  role: string
}

export interface AuthUserGrantRoleResponse {
  header?: ResponseHeader | undefined
}

export type AuthUserListRequest = Record<never, never>

export interface AuthUserListResponse {
  header?: ResponseHeader | undefined
  users: readonly string[]
}

export interface AuthUserRevokeRoleRequest {
  name: string
  role: string
}

export interface AuthUserRevokeRoleResponse {
  header?: ResponseHeader | undefined
}

export interface AuthenticateRequest {
  name: string
  password: string
}

export interface AuthenticateResponse {
  header?: ResponseHeader | undefined
  token: string
}

export interface CampaignRequest {
  name: Uint8Array
  lease: number
  value: Uint8Array
}

export interface CampaignResponse {
  header?: ResponseHeader | undefined
  leader?: LeaderKey | undefined
}

export interface CompactionRequest {
  revision: number
  physical: boolean
}

export interface CompactionResponse {
  header?: ResponseHeader | undefined
}

export interface Compare {
  result: number
  target: number
  key: Uint8Array
  version: number
  create_revision: number
  mod_revision: number
  value: Uint8Array
  lease: number
  range_end: Uint8Array
}

export type DefragmentRequest = Record<never, never>

export interface DefragmentResponse {
  header?: ResponseHeader | undefined
}

export interface DeleteRangeRequest {
  key: Uint8Array
  range_end: Uint8Array
  prev_kv: boolean
}

export interface DeleteRangeResponse {
  header?: ResponseHeader | undefined
  deleted: number
  prev_kvs: readonly KeyValue[]
}

export interface DowngradeRequest {
  action: number
  version: string
}

export interface DowngradeResponse {
  header?: ResponseHeader | undefined
  version: string
}

export interface Event {
  type: number
  kv?: KeyValue | undefined
  prev_kv?: KeyValue | undefined
}

export interface HashKVRequest {
  revision: number
}

export interface HashKVResponse {
  header?: ResponseHeader | undefined
  hash: number
  compact_revision: number
}

export type HashRequest = Record<never, never>

export interface HashResponse {
  header?: ResponseHeader | undefined
  hash: number
}

export interface KeyValue {
  key: Uint8Array
  create_revision: number
  mod_revision: number
  version: number
  value: Uint8Array
  lease: number
}

export interface LeaderKey {
  name: Uint8Array
  key: Uint8Array
  rev: number
  lease: number
}

export interface LeaderRequest {
  name: Uint8Array
}

export interface LeaderResponse {
  header?: ResponseHeader | undefined
  kv?: KeyValue | undefined
}

export interface LeaseCheckpoint {
  ID: number
  remaining_TTL: number
}

export interface LeaseCheckpointRequest {
  checkpoints: readonly LeaseCheckpoint[]
}

export interface LeaseCheckpointResponse {
  header?: ResponseHeader | undefined
}

export interface LeaseGrantRequest {
  TTL: number
  ID: number
}

export interface LeaseGrantResponse {
  header?: ResponseHeader | undefined
  ID: number
  TTL: number
  error: string
}

export interface LeaseKeepAliveRequest {
  ID: number
}

export interface LeaseKeepAliveResponse {
  header?: ResponseHeader | undefined
  ID: number
  TTL: number
}

export type LeaseLeasesRequest = Record<never, never>

export interface LeaseLeasesResponse {
  header?: ResponseHeader | undefined
  leases: readonly LeaseStatus[]
}

export interface LeaseRevokeRequest {
  ID: number
}

export interface LeaseRevokeResponse {
  header?: ResponseHeader | undefined
}

export interface LeaseStatus {
  ID: number
}

export interface LeaseTimeToLiveRequest {
  ID: number
  keys: boolean
}

export interface LeaseTimeToLiveResponse {
  header?: ResponseHeader | undefined
  ID: number
  TTL: number
  grantedTTL: number
  keys: readonly Uint8Array[]
}

export interface LockRequest {
  name: Uint8Array
  lease: number
}

export interface LockResponse {
  header?: ResponseHeader | undefined
  key: Uint8Array
}

export interface Member {
  ID: number
  name: string
  peerURLs: readonly string[]
  clientURLs: readonly string[]
  isLearner: boolean
}

export interface MemberAddRequest {
  peerURLs: readonly string[]
  isLearner: boolean
}

export interface MemberAddResponse {
  header?: ResponseHeader | undefined
  member?: Member | undefined
  members: readonly Member[]
}

export interface MemberListRequest {
  linearizable: boolean
}

export interface MemberListResponse {
  header?: ResponseHeader | undefined
  members: readonly Member[]
}

export interface MemberPromoteRequest {
  ID: number
}

export interface MemberPromoteResponse {
  header?: ResponseHeader | undefined
  members: readonly Member[]
}

export interface MemberRemoveRequest {
  ID: number
}

export interface MemberRemoveResponse {
  header?: ResponseHeader | undefined
  members: readonly Member[]
}

export interface MemberUpdateRequest {
  ID: number
  peerURLs: readonly string[]
}

export interface MemberUpdateResponse {
  header?: ResponseHeader | undefined
  members: readonly Member[]
}

export interface MoveLeaderRequest {
  targetID: number
}

export interface MoveLeaderResponse {
  header?: ResponseHeader | undefined
}

export interface Permission {
  permType: number
  key: Uint8Array
  range_end: Uint8Array
}

export interface ProclaimRequest {
  leader?: LeaderKey | undefined
  value: Uint8Array
}

export interface ProclaimResponse {
  header?: ResponseHeader | undefined
}

export interface PutRequest {
  key: Uint8Array
  value: Uint8Array
  lease: number
  prev_kv: boolean
  ignore_value: boolean
  ignore_lease: boolean
}

export interface PutResponse {
  header?: ResponseHeader | undefined
  prev_kv?: KeyValue | undefined
}

export interface RangeRequest {
  key: Uint8Array
  range_end: Uint8Array
  limit: number
  revision: number
  sort_order: number
  sort_target: number
  serializable: boolean
  keys_only: boolean
  count_only: boolean
  min_mod_revision: number
  max_mod_revision: number
  min_create_revision: number
  max_create_revision: number
}

export interface RangeResponse {
  header?: ResponseHeader | undefined
  kvs: readonly KeyValue[]
  more: boolean
  count: number
}

export interface RequestOp {
  request_range?: RangeRequest | undefined
  request_put?: PutRequest | undefined
  request_delete_range?: DeleteRangeRequest | undefined
  request_txn?: TxnRequest | undefined
}

export interface ResignRequest {
  leader?: LeaderKey | undefined
}

export interface ResignResponse {
  header?: ResponseHeader | undefined
}

export interface ResponseHeader {
  cluster_id: number
  member_id: number
  revision: number
  raft_term: number
}

export interface ResponseOp {
  response_range?: RangeResponse | undefined
  response_put?: PutResponse | undefined
  response_delete_range?: DeleteRangeResponse | undefined
  response_txn?: TxnResponse | undefined
}

export interface Role {
  name: Uint8Array
  keyPermission: readonly Permission[]
}

export type SnapshotRequest = Record<never, never>

export interface SnapshotResponse {
  header?: ResponseHeader | undefined
  remaining_bytes: number
  blob: Uint8Array
}

export type StatusRequest = Record<never, never>

export interface StatusResponse {
  header?: ResponseHeader | undefined
  version: string
  dbSize: number
  leader: number
  raftIndex: number
  raftTerm: number
  raftAppliedIndex: number
  errors: readonly string[]
  dbSizeInUse: number
  isLearner: boolean
}

export interface TxnRequest {
  compare: readonly Compare[]
  success: readonly RequestOp[]
  failure: readonly RequestOp[]
}

export interface TxnResponse {
  header?: ResponseHeader | undefined
  succeeded: boolean
  responses: readonly ResponseOp[]
}

export interface UnlockRequest {
  key: Uint8Array
}

export interface UnlockResponse {
  header?: ResponseHeader | undefined
}

export interface User {
  name: Uint8Array
  password: Uint8Array
  roles: readonly string[]
  options?: UserAddOptions | undefined
}

export interface UserAddOptions {
  no_password: boolean
}

export interface WatchCancelRequest {
  watch_id: number
}

export interface WatchCreateRequest {
  key: Uint8Array
  range_end: Uint8Array
  start_revision: number
  progress_notify: boolean
  filters: readonly number[]
  prev_kv: boolean
  watch_id: number
  fragment: boolean
}

export type WatchProgressRequest = Record<never, never>

export interface WatchRequest {
  create_request?: WatchCreateRequest | undefined
  cancel_request?: WatchCancelRequest | undefined
  progress_request?: WatchProgressRequest | undefined
}

export interface WatchResponse {
  header?: ResponseHeader | undefined
  watch_id: number
  created: boolean
  canceled: boolean
  compact_revision: number
  cancel_reason: string
  fragment: boolean
  events: readonly Event[]
}
