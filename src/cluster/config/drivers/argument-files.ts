/** Reads the files that component flags name. They are read at the start, so that an error is reported before any actor runs. */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { CodedError } from '../../../base/errors.js'
import { makeDirectory } from '../../../base/machine/make-directory.js'
import { replaceFile } from '../../../base/machine/replace-file.js'
import { readTextFile } from '../../../kubernetes/client/drivers/user-file.js'

/** Throws code 'FileUnusable', details {path}. */
export const readArgumentFile = (flag: string, path: string): string => readTextFile(path, { role: flag })

/** Implements --cert-dir: reads apiserver.crt and apiserver.key, or writes `own` there if they do not exist. Throws 'FileUnusable'. */
export async function servingPairIn(
  directory: string,
  own: { readonly certificate: string; readonly key: string },
): Promise<{ readonly certificate: string; readonly key: string }> {
  const flag = "kube-apiserver's --cert-dir"
  const paths = { certificate: join(directory, 'apiserver.crt'), key: join(directory, 'apiserver.key') }
  if (existsSync(paths.certificate) && existsSync(paths.key))
    return { certificate: readArgumentFile(flag, paths.certificate), key: readArgumentFile(flag, paths.key) }
  try {
    // A single file is an error, unless it matches `own`: an interrupted start can leave one behind.
    const single = (['key', 'certificate'] as const).find(
      (one) => existsSync(paths[one]) && readArgumentFile(flag, paths[one]) !== own[one],
    )
    if (single) throw new Error(`it has only ${basename(paths[single])}; apiserver.crt and apiserver.key must be given as a pair`)
    makeDirectory(directory, 0o700)
    await replaceFile(paths.key, own.key, { isPrivate: true })
    await replaceFile(paths.certificate, own.certificate, { isPrivate: true })
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new CodedError('FileUnusable', `Cannot write to "${directory}" (${flag}): ${why}`, {
      cause,
      details: { path: directory },
    })
  }
  return own
}
