/** Whether Finder or Explorer may have put this file into one of our directories. */
export function isDesktopFile(name: string): boolean {
  return /^(\._.*|\.DS_Store|Thumbs\.db|desktop\.ini)$/i.test(name)
}
