/** Plants the bug that SIM_MUTANT names. Preload it: `node --import ./scripts/sim/with-mutant.ts …` */
import { installMutant, MUTANT_VARIABLE } from '../../test/sim/mutants/mutant-hook.ts'
import { catalogue } from '../../test/sim/mutants/catalogue.ts'

const installed = installMutant(
  process.env[MUTANT_VARIABLE],
  catalogue,
  new URL('../../', import.meta.url).href,
)

process.on('exit', () => {
  for (const file of installed?.missing() ?? [])
    console.error(`${installed!.mutant.id} patches ${file}, which no run has loaded`)
})
