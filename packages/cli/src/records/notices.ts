/** Remarks on the input of `produce`. Each subject is reported once, although a file is read more than once. */

export interface Notices {
  info(subject: string, text: string): void
  warn(subject: string, text: string): void
}

export function createNotices(info: (text: string) => void, warn: (text: string) => void): Notices {
  const reported = new Set<string>()
  const once =
    (print: (text: string) => void) =>
    (subject: string, text: string): void => {
      if (reported.has(subject)) return
      reported.add(subject)
      print(text)
    }
  return { info: once(info), warn: once(warn) }
}
