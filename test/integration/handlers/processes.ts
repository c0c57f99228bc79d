/** How a process with a run ends. */
import { expect, it } from 'vitest'
import type { Deployment } from './deployment.ts'
import { Program } from './program.ts'

export function processes(current: () => Deployment): void {
  async function runToEnd(
    name: string,
    onFailure: 'stop' | 'dead-letter',
  ): Promise<Awaited<Program['ended']>> {
    await using program = new Program('obedient-worker.ts', [current().bootstrap, name, onFailure])
    return await program.ended
  }

  it('a message that kills its process becomes a dead letter after four deaths, and no other does', async () => {
    await current().create('fatal', ['a', 'b', 'die', 'c', 'close'])
    for (let deaths = 0; deaths < 4; deaths++)
      expect(await runToEnd('fatal', 'dead-letter')).toMatchObject({
        signal: 'SIGKILL',
        stdout: expect.stringMatching(/die $/),
      })
    expect(await runToEnd('fatal', 'dead-letter')).toMatchObject({ code: 0, stdout: 'c close ' })
    expect(await current().copies('dlq.fatal')).toMatchObject([
      {
        value: Buffer.from('die'),
        failure: {
          origin: { offset: 2 },
          message: expect.stringContaining('the process has died or hung twice'),
        },
      },
    ])
    expect(await current().committed('fatal')).toBe(5)
  })

  it('a rejected `done` that nothing handles ends the process with code 1 and the remedy', async () => {
    await current().create('stopped', ['a', 'throw', 'b'])
    const { code, stdout, stderr } = await runToEnd('stopped', 'stop')
    expect({ code, stdout }).toEqual({ code: 1, stdout: 'a throw throw ' })
    expect(stderr).toMatch(/offset 1 of stopped-0 failed 2 times: the card was declined.*set onFailure to/)
    expect(await current().committed('stopped')).toBe(1)
  })

  it('a closed run lets the process exit by itself, also after it has written a dead letter', async () => {
    await current().create('closed', ['throw', 'close', 'a'])
    expect(await runToEnd('closed', 'dead-letter')).toMatchObject({ code: 0, stdout: 'throw throw close ' })
    expect(await current().committed('closed')).toBe(2)
  })
}
