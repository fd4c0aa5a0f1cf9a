using System.Globalization;

namespace RedisLocking.TestWorker.Replies;

/// <summary>
/// Runs calls on command, with a manual clock and a thread pool that a test can block. It writes <c>ready</c>, and then one line for each command.
/// The commands run on the main thread, so they don't need the thread pool.
/// </summary>
/// <remarks>The class <c>BusyProcess</c> in RedisLocking.Tests sends the commands, and describes each of them.</remarks>
internal static class ReplyWorker
{
    public static void Run(string redis)
    {
        using var application = new ApplicationCodeMonitor();
        var clock = new StarvedClock();
        var calls = new Calls(redis, clock, application);
        OccupiedPool? pool = null;
        Console.WriteLine("ready");
        while (Console.ReadLine() is { } line)
            Console.WriteLine(Execute(line.Split(' ')).ReplaceLineEndings(" "));

        string Execute(string[] command)
        {
            switch (command)
            {
                case ["open"]:
                    calls = new Calls(redis, clock, application);
                    break;
                case ["start", var call, var name, var wait]:
                    calls.Start(call, name, ParseMilliseconds(wait));
                    break;
                case ["block"]:
                    calls.LockClients.WaitUntilConnected(count: 2);
                    pool = new OccupiedPool();
                    break;
                case ["receive"]:
                    calls.LockClients.WaitForReplies(index: 0);
                    calls.StoreClients.WaitForReplies(index: 0);
                    break;
                case ["receive", "spare"]:
                    calls.LockClients.WaitForReplies(index: 1);
                    break;
                case ["advance", var time]:
                    clock.Advance(ParseMilliseconds(time));
                    break;
                case ["unblock"]:
                    // The thread pool runs due timers before other work.
                    pool!.Run(clock.FireDelayedTimers);
                    pool.Dispose();
                    break;
                case ["try-synchronously", var name, var time]:
                    var outcome = "";
                    pool!.Run(() => outcome = calls.TryAcquireSynchronously(name), onBlocked: () => clock.Advance(ParseMilliseconds(time)));
                    return outcome;
                case ["outcome", var name]:
                    return calls.WaitForOutcome(name);
                case ["check", var name]:
                    return calls.IsLost(name) ? "lost" : "held";
                case ["problems"]:
                    // Occupying every thread waits for the work in progress, such as queued log entries.
                    using (new OccupiedPool())
                        return string.Join("; ", application.Problems);
                default:
                    throw new InvalidOperationException($"'{string.Join(' ', command)}' is not a valid command.");
            }

            return "ok";
        }
    }

    private static TimeSpan ParseMilliseconds(string number) => TimeSpan.FromMilliseconds(int.Parse(number, CultureInfo.InvariantCulture));
}
