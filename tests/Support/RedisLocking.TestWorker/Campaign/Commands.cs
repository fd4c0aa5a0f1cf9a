using System.Globalization;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>Runs the campaign commands from standard input, one per line.</summary>
internal sealed class Commands(
    EventLog log, HolderWatch watch, ApplicationCode application, Providers providers, Func<int, CampaignFlow> createFlow, CampaignOptions options)
{
    private readonly Probes _probes = new(providers, createFlow, options);
    private readonly List<Task> _running = [];
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Completes when the "heal" command ends the current fault, which stops the work that was started for that fault.
    private TaskCompletionSource _healed = new();

    /// <summary>Reads commands on a dedicated thread, because the thread pool might be blocked. Completes after "stop" or the end of the input.</summary>
    public async Task RunAsync()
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
        await _stopped.Task;
        await Task.WhenAll(_running);
    }

    private static TimeSpan ParseMilliseconds(string text) => TimeSpan.FromMilliseconds(int.Parse(text, CultureInfo.InvariantCulture));

    private void Run(string line)
    {
        var healed = _healed.Task;
        switch (line.Split(' '))
        {
            case ["starve", var length]:
                watch.Starve(ParseMilliseconds(length));
                break;
            case ["stay"]:
                watch.HoldUntilLost = true;
                break;
            case ["probe", var prefix]:
                StartProbe(prefix, () => _probes.RunAsync(prefix, healed));
                break;
            case ["close", var prefix, var delay]:
                StartProbe(prefix, () => _probes.CloseUnderLoadAsync(prefix, ParseMilliseconds(delay)));
                break;
            case ["backlog", var prefix]:
                StartProbe(prefix, () => Backlog.RunAsync(providers.Current.Locks, prefix, options.Ttl));
                break;
            case ["ttls", var prefix]:
                StartProbe(prefix, () => ManyTtls.RunAsync(providers, createFlow(0), prefix, options));
                break;
            case ["keep", var name, var mode]:
                var choice = LockChoice.Create("mutex", name, options.Ttl) with { InSession = mode == "session" };
                Start(() => createFlow(0).RepeatAsync(providers.Current, choice, healed));
                break;
            case ["replace", var delay]:
                _running.Add(LogFailureAsync(providers.ReplaceAsync(ParseMilliseconds(delay))));
                break;
            case ["plug", .. var parts]:
                application.Attach(parts);
                break;
            case ["delay", var length]:
                application.Delay(ParseMilliseconds(length));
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
                throw new InvalidDataException($"'{line}' is not a valid command.");
        }
    }

    private void Heal()
    {
        application.Detach();
        watch.HoldUntilLost = false;
        _healed.SetResult();
        _healed = new TaskCompletionSource();
    }

    private void StartProbe(string prefix, Func<Task> probe) => Start(async () =>
    {
        await LogFailureAsync(probe());
        log.LogProbed(prefix);
    });

    // Wait for any pending "replace" command, which would otherwise close the provider that the work uses.
    private void Start(Func<Task> work)
    {
        var replaced = providers.Replaced;
        _running.Add(LogFailureAsync(Task.Run(async () =>
        {
            await replaced;
            await work();
        })));
    }

    private async Task LogFailureAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception failure)
        {
            log.LogFailure(failure);
        }
    }
}
