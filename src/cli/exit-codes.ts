/** The exit codes of `troupe`, as docs/reference/cli.md lists them. */
import { codeOf } from '../base/errors.js'
import type { Outcome } from '../base/obligations.js'

export const exitCodes = {
  ok: 0,
  /** Any failure without a code of its own. */
  failed: 1,
  /** The command line is wrong. */
  usage: 2,
  /** No cluster of this name is running. */
  notRunning: 3,
  /** No actor or node of this name. */
  noSuchActor: 4,
  /** A port or data directory is in use or cannot be used. */
  unavailable: 5,
  /** A bug finder has a finding, or a chaos run was ended early. */
  violated: 6,
  /** A bug finder has no finding, but could not test what was asked. Or the chain of `troupe why` is cut. */
  inconclusive: 7,
  /** A file cannot be read or written, or has invalid content. */
  badFile: 8,
  /** The store refused: it has no leader, a replica is unhealthy, or the membership change is not allowed. */
  refused: 9,
  /** The node cannot join: its token, CA hash, name, clock or certificate is wrong, or the cluster cannot take it. */
  joinRefused: 10,
} as const

/** The exit code of every bug finder. */
export const exitCodeByOutcome: Readonly<Record<Outcome, number>> = {
  passed: exitCodes.ok,
  failed: exitCodes.violated,
  inconclusive: exitCodes.inconclusive,
}

const byErrorCode: Readonly<Record<string, number>> = {
  InvalidOption: exitCodes.usage,
  InvalidPlan: exitCodes.usage,
  NoPoints: exitCodes.inconclusive,
  NotRunning: exitCodes.notRunning,
  NoSuchActor: exitCodes.noSuchActor,
  NoSuchNode: exitCodes.noSuchActor,
  InvalidManifest: exitCodes.badFile,
  ListenFailed: exitCodes.unavailable,
  NodeRequired: exitCodes.unavailable,
  RuntimeUnavailable: exitCodes.unavailable,
  StoreUnreachable: exitCodes.unavailable,
  NotAHub: exitCodes.usage,
  NoSuchMember: exitCodes.noSuchActor,
  MemberUnreachable: exitCodes.unavailable,
  ClusterMismatch: exitCodes.unavailable,
  DataDirInUse: exitCodes.unavailable,
  DataDirUnusable: exitCodes.unavailable,
  FileUnusable: exitCodes.badFile,
  InvalidHistory: exitCodes.badFile,
  InvalidWorkload: exitCodes.badFile,
  InvalidScenario: exitCodes.badFile,
  DataCorrupt: exitCodes.badFile,
  DataForeign: exitCodes.badFile,
  FormatUnsupported: exitCodes.badFile,
  LogMissing: exitCodes.badFile,
  NotEmpty: exitCodes.badFile,
  Compacted: exitCodes.usage,
  FutureRevision: exitCodes.usage,
  TooEarly: exitCodes.usage,
  InvalidRequest: exitCodes.usage,
  MemberRefused: exitCodes.refused,
  NoLeader: exitCodes.refused,
  ServerUnreachable: exitCodes.unavailable,
  InvalidToken: exitCodes.joinRefused,
  CaMismatch: exitCodes.joinRefused,
  NodeNameInUse: exitCodes.joinRefused,
  ClockSkew: exitCodes.joinRefused,
  CertificateExpired: exitCodes.joinRefused,
  JoinRefused: exitCodes.joinRefused,
  InvalidImageName: exitCodes.usage,
  ImageInUse: exitCodes.unavailable,
  ImageStoreUnusable: exitCodes.unavailable,
  RegistryUnavailable: exitCodes.unavailable,
  InvalidImage: exitCodes.badFile,
  ImageTooLarge: exitCodes.badFile,
  UnsupportedPlatform: exitCodes.badFile,
  TraceVersion: exitCodes.badFile,
  TraceDamaged: exitCodes.badFile,
}

export function exitCodeOf(error: unknown): number {
  return byErrorCode[codeOf(error) ?? ''] ?? exitCodes.failed
}
