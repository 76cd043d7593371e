import type { StudyCommand, StudyReply } from '../../protocol.js'
import type { NoParams } from './api.js'

export interface StudyApi {
  calls: Record<never, never>
  streams: {
    /** One stepper, which lives as long as the stream. */
    session: { params: NoParams; item: StudyReply; input: StudyCommand }
  }
}
