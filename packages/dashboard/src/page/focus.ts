/** Moves keyboard focus to a panel when it opens, and back to the link that opened it when it closes. */
import type { PageContext } from './page-context.ts'

/** The stacked panels. `shown` identifies a panel's content (null if closed), and `target` selects the element to focus. */
const PANELS: readonly { shown(context: PageContext): string | null; readonly target: string }[] = [
  {
    shown: ({ place }) =>
      place.topic ??
      (place.letters && `letters of ${place.letters}`) ??
      (place.scheduled && `scheduled for ${place.scheduled}`) ??
      (place.jobs && `jobs of ${place.jobs.group} in ${place.jobs.topic}`),
    target: '#records',
  },
  { shown: ({ place: { record } }) => record && `${record.partition}-${record.offset}`, target: '#record' },
  { shown: ({ draft }) => draft && 'draft', target: '.draft :is(input, textarea)' },
]

export class FocusTracker {
  #panelKeys: readonly (string | null)[] = PANELS.map(() => null)
  readonly #openers: (Element | null)[] = []
  #wasDialogClosed = false

  /** Rechecks the focus at the next render, because the action may have removed the button that opened the dialog. */
  onDialogClosed(): void {
    this.#wasDialogClosed = true
  }

  renderAndMoveFocus(context: PageContext, draw: () => void): void {
    const active = document.activeElement
    draw()
    const shown = PANELS.map((panel) => panel.shown(context))
    const changed = shown.findIndex((each, depth) => each !== this.#panelKeys[depth])
    this.#panelKeys = shown
    const mayBeLost = this.#wasDialogClosed || active?.isConnected === false
    this.#wasDialogClosed = false
    if (changed < 0) {
      if (mayBeLost && document.activeElement === document.body)
        focusPanel(topOpenPanel(shown), { preventScroll: true })
      return
    }
    if (shown[changed] !== null) {
      this.#openers[changed] = active
      focusPanel(changed)
    } else if (document.activeElement === document.body) {
      // Restore the focus only if it was inside the closed panel. For example, typing a filter closes the record panel, but the
      // focus must stay in the filter input.
      const opener = this.#openers[changed]
      if (opener instanceof HTMLElement && opener.isConnected) opener.focus()
      else focusPanel(topOpenPanel(shown))
    }
  }
}

function topOpenPanel(shown: readonly (string | null)[]): number {
  return shown.findLastIndex((each) => each !== null)
}

/** @param depth an index into `PANELS`, or −1 for the page heading */
function focusPanel(depth: number, options: FocusOptions = {}): void {
  document.querySelector<HTMLElement>(PANELS[depth]?.target ?? 'h1')?.focus(options)
}
