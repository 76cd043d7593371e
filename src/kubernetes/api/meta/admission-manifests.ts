/** The settings of admission from static manifests, as plain data. */

/** The plugins that load manifests: the kind of each one's configuration, and the kinds that its directory may hold. */
export const manifestPlugins = {
  MutatingAdmissionPolicy: {
    configuration: 'MutatingAdmissionPolicyConfiguration',
    kinds: ['MutatingAdmissionPolicy', 'MutatingAdmissionPolicyBinding'],
  },
  MutatingAdmissionWebhook: { configuration: 'WebhookAdmissionConfiguration', kinds: ['MutatingWebhookConfiguration'] },
  ValidatingAdmissionPolicy: {
    configuration: 'ValidatingAdmissionPolicyConfiguration',
    kinds: ['ValidatingAdmissionPolicy', 'ValidatingAdmissionPolicyBinding'],
  },
  ValidatingAdmissionWebhook: { configuration: 'WebhookAdmissionConfiguration', kinds: ['ValidatingWebhookConfiguration'] },
} as const

export type ManifestPlugin = keyof typeof manifestPlugins

/** A plugin's staticManifestsDir. */
export interface ManifestDirectory {
  readonly plugin: ManifestPlugin
  readonly directory: string
}
