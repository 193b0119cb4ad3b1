import { Command } from 'commander';
import { registerBackupCommands } from './backup-commands.ts';
import { ownVersion } from '../host/own-version.ts';
import { registerApplyCommand } from './apply-command.ts';
import { registerBenchCommand } from './bench-command.ts';
import { registerBoardCommands } from './board-commands.ts';
import { registerClaimCommands } from './claim-commands.ts';
import { boardGroup } from './board-group.ts';
import { registerConsoleCommand } from './console-command.ts';
import { registerDoctorCommand } from './doctor-command.ts';
import { registerEncryptionCommands } from './encryption-commands.ts';
import { registerDrainCommands } from './drain-command.ts';
import { registerFlashCommand } from './flash-command.ts';
import { registerHardwareCommand } from './hardware-command.ts';
import { registerAccessLogCommand } from './access-log-command.ts';
import { registerHomeAuthorityCommands } from './home-authority-commands.ts';
import { registerImageCommand } from './image-command.ts';
import { registerPageCommands } from './page-commands.ts';
import { registerRackCommands } from './rack-commands.ts';
import { registerInventoryCommand } from './inventory-command.ts';
import { registerNotifyCommand } from './notify-command.ts';
import { registerReconnectCommand } from './reconnect-command.ts';
import { registerRemoveCommands } from './remove-commands.ts';
import { registerCompletionCommand } from './completion-command.ts';
import { registerKeysCommands } from './keys-commands.ts';
import { registerLogsCommands } from './logs-commands.ts';
import { registerPowerCommands } from './power-commands.ts';
import { registerUpgradeCommand } from './upgrade-command.ts';
import { registerStatusCommand } from './status-command.ts';
import { registerTwinCommands } from './twin/twin-commands.ts';

/** Runs the command that the process's arguments name. */
export async function runCommandLine(): Promise<void> {
  await commandLine().parseAsync();
}

/** All commands: those for a cluster, one per part, and those for the rack. */
export function commandLine(): Command {
  const program = new Command('bramble').description('Kubernetes for a shelf of Raspberry Pis');
  // What stands behind a command's name is that command's, also where an outer one has a flag of the same name.
  program.enablePositionalOptions().version(ownVersion());
  registerBoardCommands(program);
  registerImageCommand(program);
  registerFlashCommand(program);
  registerInventoryCommand(program);
  registerStatusCommand(program);
  registerPageCommands(program);
  registerConsoleCommand(boardGroup(program));
  registerApplyCommand(program);
  registerUpgradeCommand(program);
  registerReconnectCommand(program);
  registerPowerCommands(program);
  registerLogsCommands(program);
  registerDoctorCommand(program);
  registerHardwareCommand(program);
  registerBenchCommand(program);
  registerClaimCommands(program);
  registerBackupCommands(program);
  registerRemoveCommands(program);
  registerNotifyCommand(program);
  registerKeysCommands(program);
  registerEncryptionCommands(program);
  registerHomeAuthorityCommands(program);
  registerAccessLogCommand(program);
  registerDrainCommands(program);
  registerTwinCommands(program);
  registerRackCommands(program);
  registerCompletionCommand(program);
  return program;
}
