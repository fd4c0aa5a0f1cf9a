using RedisLocking.Cli.Backends;
using Spectre.Console;

namespace RedisLocking.Cli.Tables;

/// <summary>Shows a table of the locks, and updates it until the operation is canceled.</summary>
internal static class LiveLockTable
{
    public static Task ShowAsync(
        Func<CancellationToken, Task<IReadOnlyList<LockView>>> read, TimeSpan interval, TimeProvider clock, CancellationToken cancellationToken) =>
        AnsiConsole.Live(new Text("loading…")).AutoClear(enabled: true).StartAsync(async live =>
        {
            while (true)
            {
                var locks = await read(cancellationToken).ConfigureAwait(false);
                live.UpdateTarget(new Rows(TerminalLockTable.Create(locks, clock.GetUtcNow()), new Text("Press Ctrl+C to exit")));
                await Task.Delay(interval, clock, cancellationToken).ConfigureAwait(false);
            }
        });
}
