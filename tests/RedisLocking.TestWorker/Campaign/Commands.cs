using System.Globalization;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>Runs the campaign's commands, one for each line of the standard input.</summary>
internal sealed class Commands(EventLog log, HolderWatch watch, ApplicationCode application, Probes probes)
{
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _healed = new();

    /// <summary>Reads on a thread of its own, because the pool's may be blocked. Completes at "stop", and with the standard input.</summary>
    public Task RunAsync()
    {
        var reader = new Thread(() =>
        {
            while (Console.In.ReadLine() is { } line and not "stop")
                Run(line);
            Heal();
            _stopped.TrySetResult();
        });
        reader.IsBackground = true;
        reader.Start();
        return _stopped.Task;
    }

    private static TimeSpan Milliseconds(string text) => TimeSpan.FromMilliseconds(int.Parse(text, CultureInfo.InvariantCulture));

    private void Run(string line)
    {
        switch (line.Split(' '))
        {
            case ["starve", var length]:
                watch.Starve(Milliseconds(length));
                break;
            case ["stay"]:
                watch.HoldersStay = true;
                break;
            case ["probe", var prefix]:
                _ = ProbeAsync(prefix);
                break;
            case ["plug", .. var parts]:
                application.Plug(parts);
                break;
            case ["delay", var length]:
                application.Delay(Milliseconds(length));
                break;
            case ["block"]:
                application.Delay(Timeout.InfiniteTimeSpan);
                break;
            case ["throw"]:
                application.Throw();
                break;
            case ["heal"]:
                Heal();
                break;
            default:
                throw new InvalidDataException($"'{line}' is no command.");
        }
    }

    private void Heal()
    {
        application.Unplug();
        watch.HoldersStay = false;
        _healed.SetResult();
        _healed = new TaskCompletionSource();
    }

    private async Task ProbeAsync(string prefix)
    {
        try
        {
            await probes.RunAsync(prefix, _healed.Task);
        }
        catch (Exception failure)
        {
            log.Failed(failure);
        }

        log.Probed(prefix);
    }
}
