/** Kubernetes' events/v1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { EventSource, ObjectReference } from './core-v1.js'
import type { ListMeta, ObjectMeta } from './meta-v1.js'

export interface Event { action?: string | undefined; apiVersion: string; deprecatedCount?: number | undefined; deprecatedFirstTimestamp?: string | undefined; deprecatedLastTimestamp?: string | undefined; deprecatedSource?: EventSource | undefined; eventTime: string; kind: string; metadata: ObjectMeta; note?: string | undefined; reason?: string | undefined; regarding?: ObjectReference | undefined; related?: ObjectReference | undefined; reportingController?: string | undefined; reportingInstance?: string | undefined; series?: EventSeries | undefined; type?: string | undefined }
export interface EventList { apiVersion: string; items: Event[]; kind: string; metadata: ListMeta }
export interface EventSeries { count: number; lastObservedTime: string }
