using RedisLocking.Cli.Backends;
using Spectre.Console;

namespace RedisLocking.Cli.Tables;

/// <summary>Shows a table of the locks, and updates it until the operation is canceled.</summary>
internal static class LiveLockTable
{
    public static Task ShowAsync(
        Func<CancellationToken, Task<IReadOnlyList<LockView>>> read, TimeSpan interval, TimeProvider clock, CancellationToken cancellationToken) =>
        AnsiConsole.Live(new Text("loading…")).AutoClear(true).StartAsync(async live =>
        {
            while (true)
            {
                live.UpdateTarget(TerminalLockTable.Create(await read(cancellationToken).ConfigureAwait(false)).Caption("Press Ctrl+C to exit"));
                await Task.Delay(interval, clock, cancellationToken).ConfigureAwait(false);
            }
        });
}
