using RedisLocking.Optimistic.Tests.History;
using RedisLocking.Optimistic.Tests.Sequences;

// Runs the tests. Some tests also start this program as a child process that allocates sequence numbers or writes entries.
switch (args)
{
    case ["numbers", .. var options]:
        return await SequenceWorker.RunAsync(options);
    case ["write", .. var options]:
        await StoreWriter.RunAsync(options);
        return 0;
    default:
        return await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args);
}
