/** Carries out a command from another terminal, and words the response. */
import type { Answer } from './control-socket.ts'
import { type Hand, isHandCommand } from './hand.ts'

/** Never throws: what went wrong is the answer. */
export async function answerByHand(hand: Hand, [name = '', ...args]: readonly string[]): Promise<Answer> {
  if (!isHandCommand(name)) return { ok: false, text: `there is no command '${name}'` }
  try {
    return { ok: true, text: await hand.do(name, args) }
  } catch (error) {
    // Only this command failed: report the reason, and let the run continue.
    return { ok: false, text: error instanceof Error ? error.message : String(error) }
  }
}
