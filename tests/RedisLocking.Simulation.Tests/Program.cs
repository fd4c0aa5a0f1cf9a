using RedisLocking.Simulation.Tests;

// Runs the tests by default. The tests and tests/run.sh simulate also start this program to run seeds, with "play FIRST COUNT LINES" or "trace FIRST COUNT".
return args switch
{
    ["play", var first, var count, var lines] => SeedRunner.Play(int.Parse(first), int.Parse(count), int.Parse(lines)),
    ["trace", var first, var count] => SeedRunner.Trace(int.Parse(first), int.Parse(count)),
    _ => await Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args),
};
