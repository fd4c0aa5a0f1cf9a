using RedisLocking.Optimistic.Tests.History;
using RedisLocking.Optimistic.Tests.Sequences;

// Runs the tests. Some tests also start this program as a child process that allocates sequence numbers or writes entries.
switch (args)
{
    case ["numbers", .. var arguments]:
        return await SequenceWorker.RunAsync(arguments);
    case ["write", .. var arguments]:
        await StoreWriter.RunAsync(arguments);
        return 0;
    default:
        return await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args);
}
