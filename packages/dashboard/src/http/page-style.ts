/** The dashboard's CSS. Each colour has a light and a dark variant. */
export const STYLE_SHEET = `
:root {
  color-scheme: light dark;
  --paper: light-dark(#f7f7f5, #131416);
  --card: light-dark(#ffffff, #1b1c1f);
  --sunk: light-dark(#f1f1ee, #232529);
  --ink: light-dark(#1b1c1e, #e9e9e6);
  --soft: light-dark(#63666d, #a0a3ab);
  --line: light-dark(#e3e3de, #2e3035);
  --accent: light-dark(#1a63d1, #7ab0ff);
  --good: light-dark(#157347, #56c991);
  --warning: light-dark(#8f5a00, #f2b84b);
  --bad: light-dark(#bf2318, #ff8279);
  --mono: ui-monospace, 'SF Mono', 'Cascadia Code', 'JetBrains Mono', Menlo, Consolas, 'DejaVu Sans Mono', monospace;
  --gap: 16px;
}
* { box-sizing: border-box; }
body {
  margin: 0;
  background: var(--paper);
  color: var(--ink);
  font: 14px/1.45 system-ui, -apple-system, 'Segoe UI', Roboto, 'DejaVu Sans', sans-serif;
  font-variant-numeric: tabular-nums;
}
h1, h2, h3, p, ul, ol, dl, dd, pre { margin: 0; padding: 0; }
ul, ol { list-style: none; }
h2 { font-size: 15px; font-weight: 650; }
h3 { font-size: 14px; font-weight: 600; }
a { color: inherit; text-decoration: none; }
a:hover { color: var(--accent); }
:focus-visible { outline: 2px solid var(--accent); outline-offset: 2px; border-radius: 4px; }
code, pre { font: 12.5px/1.5 var(--mono); }

button, select, input, textarea {
  font: inherit;
  color: inherit;
  background: var(--card);
  border: 1px solid var(--line);
  border-radius: 6px;
  padding: 5px 10px;
  min-width: 0;
}
button { flex: none; cursor: pointer; white-space: nowrap; }
button:hover { border-color: var(--accent); color: var(--accent); }
button.quiet { border-color: transparent; background: none; color: var(--soft); padding: 3px 8px; }
button.quiet:hover { color: var(--accent); }
button.main { background: var(--accent); border-color: var(--accent); color: var(--card); }
button.main.harmful { background: var(--bad); border-color: var(--bad); }
button[aria-disabled='true'] { opacity: 0.45; cursor: default; }
::placeholder { color: var(--soft); opacity: 1; }

main { max-width: 1080px; margin: 0 auto; padding: 28px 24px 64px; }
.unseen { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); }
.loading { padding: 40px; color: var(--soft); }
section { margin-bottom: 36px; }
section > header, article > header { display: flex; align-items: center; gap: var(--gap); margin-bottom: 10px; min-height: 32px; }
section > header > input { margin-left: auto; width: 220px; }
.none, .hint, .help, .note { color: var(--soft); }
.more { color: var(--soft); font-size: 13px; }

.account { display: flex; flex-wrap: wrap; align-items: center; gap: 4px 12px; margin: -12px 0 20px; font-size: 13px; overflow-wrap: anywhere; }
.account .hint { flex: 1 1 260px; }
.account button { padding: 2px 10px; }
main.login { max-width: 428px; padding-top: 16vh; }
.login form { display: grid; gap: 14px; padding: 28px; border: 1px solid var(--line); border-radius: 10px; background: var(--card); overflow-wrap: anywhere; }
.login h1 { font-size: 20px; font-weight: 600; }
.login :is(input, button.main) { padding: 8px 10px; }
.login .error { color: var(--bad); }

.verdict { overflow-wrap: anywhere; }
.verdict .sentence { display: flex; gap: 12px; font-size: 22px; line-height: 1.3; font-weight: 600; letter-spacing: -0.01em; }
.verdict .mark {
  flex: none; width: 28px; height: 28px; border-radius: 50%; display: grid; place-items: center;
  font-size: 16px; font-weight: 700; color: var(--paper); background: var(--soft);
}
.verdict.good .mark { background: var(--good); }
.verdict.warning .mark { background: var(--warning); }
.verdict.bad .mark { background: var(--bad); }
.verdict > p:not(.sentence), .problems > li:first-child { margin-left: 40px; }
.throughput { margin-top: 4px; color: var(--soft); }
.throughput strong { color: var(--ink); font-weight: 600; }
.problems { margin-top: 10px; display: grid; grid-template-columns: minmax(0, 1fr); gap: 14px; max-width: 74ch; }
.problems .waiting { margin-top: 6px; display: flex; flex-wrap: wrap; align-items: center; gap: 4px 12px; }
.problems .waiting button, .group .actions button { padding: 2px 10px; font-size: 13px; }
.problems .waiting a { color: var(--accent); text-decoration: underline; }
.verdict .others { margin-top: 14px; }
.problems li + li { margin-left: 40px; padding-top: 14px; border-top: 1px solid var(--line); }
.problems .what { font-weight: 600; margin-bottom: 2px; }
.problems .since { color: var(--ink); }
.command { display: flex; align-items: center; gap: 4px; margin-top: 8px; }
.command code { background: var(--sunk); padding: 5px 10px; border-radius: 6px; overflow-x: auto; white-space: pre; }

.bucket dl { display: flex; flex-wrap: wrap; gap: 12px 32px; margin: 0; padding: 12px 16px; border: 1px solid var(--line); border-radius: 10px; background: var(--card); }
.bucket dl > div { flex: 1 1 200px; min-width: 0; }
.bucket dd { margin: 0; overflow-wrap: anywhere; }
.bucket dt, .bucket .note { color: var(--soft); font-size: 12.5px; }
.bucket .value { font-size: 15px; font-weight: 600; }

.topics > ul { border: 1px solid var(--line); border-radius: 10px; background: var(--card); }
.topics > ul:empty { display: none; }
.topics > .more { display: inline-block; margin-top: 10px; }
.topics .topic + .topic { border-top: 1px solid var(--line); }
.topic > .row {
  display: grid; align-items: center; gap: 2px var(--gap); padding: 10px 16px;
  grid-template-columns: minmax(0, 1fr) 96px 76px 150px;
}
.with-topic .topic > .row { grid-template-columns: minmax(0, 1fr) 96px 150px; }
.with-topic .topic .rate { grid-row: 1; }
.with-topic .topic .last { grid-row: 2; grid-column: 3; }
.topic h3 { overflow-wrap: anywhere; font-size: 15px; }
.topic .facts { grid-column: 1; grid-row: 2; color: var(--soft); font-size: 12.5px; }
.topic .sparkline { grid-row: 1 / span 2; grid-column: 2; }
.topic .rate { grid-row: 1 / span 2; grid-column: 3; text-align: right; font-weight: 600; }
.topic .last { grid-row: 1 / span 2; grid-column: 4; text-align: right; color: var(--soft); font-size: 12.5px; }
.topic.open { box-shadow: inset 3px 0 var(--accent); }
.topic .trouble { padding: 0 16px 8px; color: var(--bad); font-weight: 600; }
.sparkline { width: 96px; height: 24px; display: block; }
.sparkline .line { fill: none; stroke: var(--accent); stroke-width: 1.5; stroke-linejoin: round; }
.sparkline .area { fill: var(--accent); opacity: 0.12; }

.groups { padding: 0 8px 8px; }
.group > .row {
  display: grid; grid-template-columns: 16px minmax(0, 1fr) minmax(100px, auto) 150px minmax(84px, auto); gap: 0 10px; align-items: baseline;
  padding: 3px 8px; border-radius: 6px; font-size: 13px;
}
.group > .row:hover { background: var(--sunk); color: inherit; }
.group .name { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.group .arrow { color: var(--soft); text-align: center; }
.group .lag { text-align: right; }
.group .direction, .group .members { color: var(--soft); }
.group .members { text-align: right; }
.group:is(.growing, .standing) :is(.arrow, .lag, .direction) { color: var(--warning); font-weight: 600; }
.group.shrinking .arrow, .group.shrinking .direction { color: var(--good); }
table { border-collapse: collapse; }
.partitions { width: calc(100% - 34px); margin: 4px 8px 8px 26px; font-size: 12.5px; }
.partitions th { text-align: left; font-weight: 500; color: var(--soft); }
.partitions th, .partitions td { padding: 3px 6px; border-bottom: 1px solid var(--line); }
.partitions td:last-child { overflow-wrap: anywhere; }
.partitions .bar { background: linear-gradient(color-mix(in srgb, var(--accent) 22%, transparent) 0 0) no-repeat left / calc(var(--part) * 100%) 100%; }

.brokers .legend { margin-left: auto; display: flex; gap: 14px; color: var(--soft); font-size: 12.5px; }
.legend span { display: flex; align-items: center; gap: 5px; }
.scroll { overflow-x: auto; border: 1px solid var(--line); border-radius: 10px; background: var(--card); }
.brokers table { width: 100%; }
.brokers th, .brokers td { padding: 8px 10px; text-align: left; vertical-align: top; font-weight: 400; }
.brokers thead th { border-bottom: 1px solid var(--line); }
.brokers thead td { border-bottom: 1px solid var(--line); }
.brokers thead span { display: block; color: var(--soft); font-size: 12.5px; }
.brokers thead strong { white-space: nowrap; }
.brokers thead :is(.away, .full) :is(strong, span:first-of-type) { color: var(--bad); }
.brokers thead .address { font: 11.5px/1.6 var(--mono); }
.brokers tbody th { font-size: 13px; max-width: 260px; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.squares { display: flex; flex-wrap: wrap; gap: 3px; max-width: 220px; padding-top: 3px; }
.squares i, .legend i { width: 12px; height: 12px; border-radius: 3px; border: 1.5px solid transparent; }
i.leads { background: var(--accent); }
i.holds { background: color-mix(in srgb, var(--accent) 26%, var(--card)); }
i.lags { border-color: var(--warning); border-style: dashed; }
.squares i.none { background: var(--sunk); opacity: 0.6; }
:is(.security, .node-health) .scroll { max-height: 340px; overflow-y: auto; }
.security :is(.scroll, .note) + * { margin-top: 12px; }
:is(.security, .node-health, .queues, .scheduled) table { width: 100%; font-size: 13px; }
:is(.security, .node-health, .queues, .scheduled) caption { padding: 10px 10px 2px; text-align: left; font-weight: 600; }
:is(.security, .node-health, .queues, .scheduled) :is(th, td) { padding: 6px 10px; text-align: left; vertical-align: top; white-space: nowrap; }
:is(.security, .node-health, .queues, .scheduled) th { color: var(--soft); font-size: 12.5px; font-weight: 400; border-bottom: 1px solid var(--line); }
.security td:first-child { min-width: 160px; white-space: normal; overflow-wrap: anywhere; }
.queues caption { position: absolute; clip-path: inset(50%); }
.queues .scroll { position: relative; }
.queues :is(th, td):nth-child(n + 3) { text-align: right; }
.queues td:nth-child(n + 3) a { color: var(--accent); }
.with-topic .queues :is(th, td) { padding-inline: 6px; white-space: normal; }
.queues .note { margin-top: 8px; font-size: 13px; }
:is(.queues, .scheduled) tr + tr td { border-top: 1px solid var(--line); }
:is(.queues, .scheduled) small { display: block; color: var(--soft); font-size: 12px; }
.jobs .progress { flex-wrap: wrap; }
.jobs nav { display: flex; gap: 14px; margin-right: auto; text-transform: capitalize; }
.jobs nav a { color: var(--accent); }
.jobs nav a[aria-current] { color: inherit; font-weight: 600; text-decoration: none; }
.jobs td small { max-width: 200px; overflow: hidden; text-overflow: ellipsis; }
.scheduled td button { padding: 2px 6px; font-size: 12px; }
.scheduled td:is(:nth-child(2), :nth-child(3), :nth-child(4)) { max-width: 200px; overflow: hidden; text-overflow: ellipsis; }
:is(.security, .queues, .scheduled) .due { color: var(--warning); font-weight: 600; }
.security .expired, .node-health .faulty { color: var(--bad); font-weight: 600; }
.controllers { margin-top: 8px; color: var(--soft); font-size: 12.5px; }
.counts { font-size: 12.5px; color: var(--soft); }

.timeline ol { max-height: 320px; overflow-y: auto; border: 1px solid var(--line); border-radius: 10px; background: var(--card); padding: 6px 0; }
.timeline li { display: grid; grid-template-columns: 76px 84px minmax(0, 1fr); gap: 12px; padding: 3px 16px; font-size: 13px; }
.timeline time, .timeline .kind { color: var(--soft); }
.timeline .broker .text { font-weight: 600; }
.timeline .watch .text { color: var(--soft); }

.connect > ul { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 420px), 1fr)); gap: var(--gap); margin-top: 12px; }
.connect li { border: 1px solid var(--line); border-radius: 10px; background: var(--card); min-width: 0; }
.connect li header { display: flex; justify-content: space-between; align-items: center; padding: 6px 8px 6px 14px; }
.connect pre { padding: 0 14px 12px; overflow-x: auto; }
summary { cursor: pointer; color: var(--soft); }

.records .close, .record .close { margin-left: auto; font-size: 20px; line-height: 1; padding: 4px 8px; color: var(--soft); }
.records h2 { font-size: 18px; overflow-wrap: anywhere; }
.controls { display: flex; flex-wrap: wrap; gap: 8px; }
.controls .from { display: flex; gap: 8px; }
.controls .filter { flex: 1 1 260px; font-family: var(--mono); font-size: 13px; }
.controls input[type='number'] { width: 110px; }
.progress { position: relative; display: flex; align-items: center; gap: 8px; min-height: 44px; color: var(--soft); font-size: 13px; }
.progress p { margin-right: auto; }
.progress button { padding: 3px 10px; font-size: 13px; }
.progress.error { color: var(--bad); }
.meter { position: absolute; left: 0; bottom: 0; height: 2px; width: 100%; background: linear-gradient(var(--accent) 0 0) no-repeat left / calc(var(--part) * 100%) 100% var(--line); }
.rows { border: 1px solid var(--line); border-radius: 10px; background: var(--card); overflow: auto; max-height: 72vh; font: 12.5px/1.5 var(--mono); }
.records:has(.record) .rows { max-height: 30vh; }
.rows { display: grid; grid-template-columns: auto auto fit-content(30%) minmax(0, 1fr); column-gap: 12px; }
.rows li, .rows a { display: grid; grid-column: 1 / -1; grid-template-columns: subgrid; }
.rows li + li { border-top: 1px solid color-mix(in srgb, var(--line) 60%, transparent); }
.rows a { padding: 4px 14px; }
.rows a > span { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.rows a:hover { background: var(--sunk); color: inherit; }
.rows a[aria-current] { background: color-mix(in srgb, var(--accent) 14%, var(--card)); }
.rows a:focus-visible { outline-offset: -2px; }
.rows .time, .rows .place { color: var(--soft); }
.rows .null, pre.null { color: var(--soft); font-style: italic; }
.rows .key { font-weight: 600; }

.record { margin-top: 20px; border: 1px solid var(--line); border-radius: 10px; background: var(--card); padding: 12px 16px 16px; }
.record .when { color: var(--soft); margin-bottom: 10px; }
.actions { display: flex; flex-wrap: wrap; gap: 8px; align-items: center; margin-bottom: 12px; }
.record dt { color: var(--soft); font-size: 12.5px; margin-top: 10px; }
.record dt.header::before { content: 'Header '; }
.record dd pre { white-space: pre-wrap; overflow-wrap: anywhere; max-height: 50vh; overflow-y: auto; }
.record dd .name { color: var(--accent); }
.record dd .string { color: var(--good); }
.record dd .number, .record dd .word { color: var(--warning); }
.draft .field { display: grid; grid-template-columns: 60px minmax(0, 1fr) auto; gap: 10px; align-items: start; margin-bottom: 10px; }
.draft .field > label:first-child { padding-top: 5px; color: var(--soft); }
.draft .field > input, .draft textarea { font: 13px/1.5 var(--mono); width: 100%; resize: vertical; }
.draft .null { padding-top: 5px; color: var(--soft); }
.draft .encoding { display: flex; flex-wrap: wrap; align-items: center; gap: 4px 12px; margin: -4px 0 10px 70px; color: var(--soft); font-size: 13px; }
.draft .refusal { margin-bottom: 10px; overflow-wrap: anywhere; }
.draft .header { display: flex; gap: 8px; margin: 0 0 8px 70px; align-items: center; }
.tools { margin: -8px 0 8px -9px; gap: 0; font-size: 13px; }
.group .actions { margin: 0 8px 6px 26px; font-size: 13px; }
.mention { margin-top: 2px; color: var(--soft); }
.problems ~ .mention { margin-top: 14px; }
:is(.mention, .failures, .owned, .letters .progress, .record .when) a { color: var(--accent); }
.restore progress { width: 120px; height: 8px; margin-left: 10px; accent-color: var(--accent); }
.failures.breaker { color: var(--warning); font-weight: 600; }
.failures, .owned { margin: 0 8px 4px 34px; color: var(--soft); font-size: 12.5px; overflow-wrap: anywhere; }
.owned { margin: 0 8px 8px 32px; }
.letters .progress { flex-wrap: wrap; margin-bottom: 4px; }
.pages:not(:empty) { margin-top: 10px; }
.pages { margin-bottom: 0; }
.failure { font-weight: 600; overflow-wrap: anywhere; }
.cause { margin: 2px 0 4px; white-space: pre-wrap; overflow-wrap: anywhere; max-height: 20vh; overflow-y: auto; }
.stack pre { margin-top: 6px; padding: 8px 10px; border-radius: 6px; background: var(--sunk); overflow: auto; max-height: 40vh; }
.empty { display: grid; justify-items: center; gap: 12px; padding: 32px 16px; color: var(--soft); border: 1px dashed var(--line); border-radius: 10px; }
.record dt button.quiet { margin-left: 4px; padding-block: 0; }
.record dd pre.hex { white-space: pre; overflow-x: auto; }
button.fold { padding: 0 4px; border: 0; border-radius: 4px; background: var(--sunk); color: var(--soft); }
button.fold:hover { color: var(--accent); }
button.fold:focus-visible { outline-offset: -2px; }

dialog {
  width: min(640px, 100vw - 24px); max-width: none; max-height: none; margin: 8vh auto auto; padding: 0;
  color: inherit; background: var(--card); border: 1px solid var(--line); border-radius: 12px; overflow-wrap: anywhere;
}
dialog::backdrop { background: light-dark(#1b1c1e55, #000000a0); }
dialog form { display: flex; flex-direction: column; gap: 12px; max-height: 84dvh; padding: 20px; overflow-y: auto; }
dialog h2 { font-size: 17px; }
dialog h2:focus-visible { outline: none; }
dialog .body { display: grid; grid-template-columns: minmax(0, 1fr); gap: 12px; margin: -4px; padding: 4px; min-height: 48px; overflow-y: auto; }
dialog footer { display: flex; justify-content: end; gap: 8px; margin-top: 4px; }
dialog .same { padding-top: 10px; border-top: 1px solid var(--line); color: var(--soft); font-size: 12.5px; }
dialog .command { margin-top: 4px; }
dialog .command code { flex: 1; max-height: 106px; white-space: pre-wrap; color: var(--ink); }
dialog .command span { display: inline-block; }
dialog p .named { font-weight: 600; }
.labelled { display: grid; gap: 4px; min-width: 0; align-content: end; }
.labelled > span { color: var(--soft); font-size: 13px; }
.labelled + .note, .labelled + .refusal { margin-top: -6px; font-size: 12.5px; }
.pair { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 240px), 1fr)); gap: 12px 8px; }
.caution { padding: 8px 12px; border-radius: 6px; background: color-mix(in srgb, var(--warning) 13%, var(--card)); }
.refusal { color: var(--bad); }
.record-line { font: 12.5px/1.5 var(--mono); padding: 6px 10px; border: 1px solid var(--line); border-radius: 6px; }
.record-line > span { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 3; overflow: hidden; }
.undecoded { margin-bottom: 8px; color: var(--warning); font-size: 13px; overflow-wrap: anywhere; }
.versions { display: grid; grid-template-columns: 1fr 1fr; gap: 12px; }
.schema { padding: 6px 0; border: 1px solid var(--line); border-radius: 6px; white-space: pre-wrap; }
.schema > * { display: block; position: relative; padding: 0 10px 0 24px; text-decoration: none; }
.schema > ::before { position: absolute; left: 8px; }
.schema ins { background: color-mix(in srgb, var(--good) 16%, transparent); }
.schema ins::before { content: '+'; }
.schema del { background: color-mix(in srgb, var(--bad) 14%, transparent); }
.schema del::before { content: '-'; }
.schema em { color: var(--soft); background: var(--sunk); }
.plan { width: 100%; font-size: 13px; }
.plan th { text-align: left; font-weight: 500; color: var(--soft); white-space: nowrap; }
.plan th, .plan td { padding: 4px 10px 4px 0; border-bottom: 1px solid var(--line); vertical-align: top; }
.plan td:first-child { overflow-wrap: normal; }
.plan .note { white-space: nowrap; }
.edited { display: grid; gap: 4px; }
.edited > header { display: flex; align-items: center; gap: 8px; font-size: 13px; }
.edited > header > :first-child { margin-right: auto; }
.edited > header :is(select, input) { padding: 2px 6px; }
.edited > header input { margin-left: 6px; }
.edited textarea { font: 12.5px/1.5 var(--mono); resize: vertical; }
.edited > p { font-size: 12.5px; }
.changes { font-size: 13px; }
.changes dt { color: var(--soft); }
.changes dd { margin-bottom: 6px; }
.changes pre { padding: 6px 10px; border: 1px solid var(--line); border-radius: 6px; white-space: pre-wrap; max-height: 24vh; overflow: auto; }
.configs li { display: grid; grid-template-columns: minmax(0, 1fr) 170px 132px; gap: 2px 10px; align-items: center; padding: 3px 0; font-size: 13px; }
.configs .own label { font-weight: 650; }
.configs input { font: 12.5px/1.5 var(--mono); padding: 3px 8px; }
.configs input[readonly] { border-color: transparent; }
.configs .note { font-size: 12.5px; }
.configs button.quiet { color: var(--accent); padding-block: 0; }

.notice { position: fixed; left: 50%; bottom: 24px; translate: -50% 0; background: var(--ink); color: var(--paper); border-radius: 8px; padding: 8px 16px; max-width: min(90vw, 560px); }
.notice:empty { visibility: hidden; }

@media (min-width: 1240px) {
  main.with-topic { max-width: 1760px; display: grid; grid-template-columns: minmax(0, 5fr) minmax(0, 6fr); gap: 36px; }
  .with-topic .records { position: sticky; top: 28px; align-self: start; max-height: calc(100vh - 56px); overflow-y: auto; padding: 4px; }
}
@media (max-width: 1239px) {
  .with-topic .overview > :not(.verdict, h1), .with-topic .problems, .with-topic .others, .with-topic .throughput, .with-topic .mention { display: none; }
  .with-topic .verdict { margin-bottom: 20px; }
  .with-topic .verdict .sentence { font-size: 16px; }
}
@media (max-width: 700px) {
  main { padding: 16px 12px 48px; }
  .verdict .sentence { font-size: 19px; }
  .verdict > p:not(.sentence), .problems > li:first-child, .problems li + li { margin-left: 0; }
  .topic > .row { grid-template-columns: minmax(0, 1fr) auto; padding: 10px 12px; }
  .topic .sparkline { display: none; }
  .topic .rate { grid-row: 1; grid-column: 2; }
  .topic .last { grid-row: 2; grid-column: 2; }
  .group > .row { grid-template-columns: 14px minmax(0, 1fr) auto; padding: 5px 4px; }
  .group .direction { grid-row: 2; grid-column: 2; }
  .group .members { grid-row: 2; grid-column: 3; }
  .timeline li { grid-template-columns: auto minmax(0, 1fr); gap: 0 10px; padding: 5px 12px; }
  .timeline .text { grid-column: 1 / -1; }
  .rows { grid-template-columns: auto auto minmax(0, 1fr); }
  .rows a { padding: 6px 12px; }
  .rows .value { grid-column: 1 / -1; }
  .brokers th, .brokers td { padding: 8px 6px; }
  .brokers tbody th { max-width: 96px; }
  .brokers thead .address { display: none; }
  .partitions { width: 100%; margin-inline: 0; }
  .brokers .legend { gap: 8px; }
  .draft .field { grid-template-columns: minmax(0, 1fr) auto; gap: 4px; }
  .draft .field > :nth-child(2) { grid-row: 2; grid-column: 1 / -1; }
  .draft .encoding, .draft .header, .group .actions { margin-left: 0; }
  .failures { margin-left: 28px; }
  .owned { margin-left: 6px; }
  .record { padding-inline: 12px; }
  .record dd pre.hex { font-size: 12px; }
  section > header:has(input) { flex-wrap: wrap; gap: 8px; }
  section > header > input { flex: 1 1 160px; }
  dialog { margin-top: 12px; }
  dialog form { padding: 16px; max-height: calc(100dvh - 26px); }
  .configs li { grid-template-columns: minmax(0, 1fr) 124px; padding: 5px 0; }
  .configs label { grid-column: 1 / -1; }
}
@media (prefers-reduced-motion: no-preference) { .meter { transition: background-size 0.15s linear; } }
`
