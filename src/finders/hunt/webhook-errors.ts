/** Recognizes errors from the operator's webhooks. Kubernetes gives them no reason of their own, so only its wording identifies them. */
import { messageOf } from '../../base/errors.js'

export const isWebhookDown = (error: unknown): boolean => /failed calling webhook|conversion webhook/.test(messageOf(error))

export const isWebhookDenial = (error: unknown): boolean => /denied the request/.test(messageOf(error))
