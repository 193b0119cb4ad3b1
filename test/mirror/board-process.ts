/** One board's part `mirror` as a process that a test can kill or pause: `board-process.ts API_URL FOLDER NAME HOST PORT` */
import { join } from 'node:path';
import { configFromFiles } from '../../src/client/credentials.ts';
import { createHttpApiClient } from '../../src/client/http-api-client.ts';
import { trimMemory } from '../../src/board/memory-trim.ts';
import { runMirror } from '../../src/mirror/run-mirror.ts';
import { systemClock } from '../../src/process/clock.ts';
import { createLog } from '../../src/process/log.ts';

const [url = '', dir = '', board = '', host = '', port = ''] = process.argv.slice(2);
const files = { caFile: join(dir, 'ca.crt'), certFile: join(dir, 'node.crt'), keyFile: join(dir, 'node.key') };
const log = createLog(board);
trimMemory(log);
const client = createHttpApiClient({ config: configFromFiles({ servers: [url], ...files }), userAgent: board, log });
const identity = { ...files, servingCertFile: files.certFile, servingKeyFile: files.keyFile };
const stop = new AbortController();
process.once('SIGTERM', () => stop.abort());
const place = { host, port: Number(port), runDir: join(dir, 'run'), knownFile: join(dir, 'disk/mirror.json') };
await runMirror({ ...place, client, board, identity, clock: systemClock, log }, stop.signal);
process.exit();
