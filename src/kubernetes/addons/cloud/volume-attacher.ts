/** Carries out the VolumeAttachments of cloud disks, as CSI's external-attacher does. */

import { messageOf } from '../../../base/errors.js'
import { formatTime } from '../../api/meta/time.js'
import type { VolumeAttachment } from '../../api/types/storage-v1.js'
import { persistentVolumes, volumeAttachments } from '../../client/resources.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from '../../controllers/framework/controller.js'
import { removeFinalizer } from '../../controllers/framework/finalizers.js'
import { diskFinalizer } from './markers.js'
import type { Disks } from './provider.js'
import { restoreDisk } from './volume-provisioner.js'

/** The PersistentVolume may be gone by the time of the detach. */
const diskAnnotation = 'cloud.troupe.dev/disk'
const retryMs = 5_000

export const volumeAttacher = (disks: Disks): Controller => ({
  name: 'cloud-volume-attacher',
  start(kit) {
    const informer = kit.watch(volumeAttachments)
    informer.addHandler(enqueueSelf(kit.queue))
    return async (key, kit) => {
      const attachment = informer.cache.get(key)
      if (attachment?.spec.attacher !== disks.driver) return undefined
      const { annotations, finalizers = [], deletionTimestamp } = attachment.metadata
      const disk = annotations?.[diskAnnotation]
      if (deletionTimestamp) {
        if (disk) await disks.detach(disk, attachment.spec.nodeName)
        await removeFinalizer(kit, volumeAttachments, attachment, diskFinalizer)
      } else if (disk && finalizers.includes(diskFinalizer)) return attach(kit, disks, attachment, disk)
      else await protect(kit, attachment)
      return undefined
    }
  },
})

async function protect({ client }: ControllerKit, attachment: VolumeAttachment): Promise<void> {
  const { metadata, spec } = attachment
  const volume = spec.source.inlineVolumeSpec ?? (await client.get(persistentVolumes, spec.source.persistentVolumeName ?? '')).spec
  const annotations = { ...metadata.annotations, [diskAnnotation]: volume?.csi?.volumeHandle ?? '' }
  const finalizers = [...new Set([...(metadata.finalizers ?? []), diskFinalizer])]
  await client.update(volumeAttachments, { ...attachment, metadata: { ...metadata, annotations, finalizers } })
}

/** Also runs for disks that are reported as attached, since the cluster may have been restored from a checkpoint or backup. */
async function attach(kit: ControllerKit, disks: Disks, attachment: VolumeAttachment, disk: string): Promise<ReconcileResult> {
  const { client, now } = kit
  if (attachment.status?.attached) await restoreDisk(kit, disks, disk)
  const status: NonNullable<VolumeAttachment['status']> = await disks.attach(disk, attachment.spec.nodeName).then(
    (devicePath) => ({ attached: true, attachmentMetadata: { devicePath } }),
    (error: unknown) => ({ attached: false, attachError: { message: messageOf(error).slice(0, 256), time: formatTime(now()) } }),
  )
  const summary = (of: VolumeAttachment['status']) =>
    [of?.attached, of?.attachmentMetadata?.['devicePath'], of?.attachError?.message].join()
  if (summary(status) !== summary(attachment.status)) await client.updateStatus(volumeAttachments, { ...attachment, status })
  return status.attached ? {} : { requeueAfterMs: retryMs }
}
