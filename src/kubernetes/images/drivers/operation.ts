import type { TransferOptions } from '../types.js'
import type { Catalogs } from './catalogs.js'
import type { KeyedMutex } from './concurrency.js'
import type { Layout } from './layout.js'
import type { Session } from './session.js'
import type { Settings } from './settings.js'

/** What one call of the store works with. */
export interface Operation extends TransferOptions {
  readonly settings: Settings
  readonly layout: Layout
  readonly catalogs: Catalogs
  readonly session: Session
  readonly mutex: KeyedMutex
  readonly signal: AbortSignal
}
