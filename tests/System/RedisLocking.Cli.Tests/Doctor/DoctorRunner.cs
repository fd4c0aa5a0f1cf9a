using RedisLocking.Cli.Doctor;
using RedisLocking.Cli.Output;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Doctor;

/// <summary>Runs the doctor's checks in this process, which is cheaper than starting the tool.</summary>
internal static class DoctorRunner
{
    /// <summary>The checks whose results depend on the speed of this machine.</summary>
    private static readonly string[] TimingDependentChecks = ["latency", "replica-acks"];

    /// <summary>A short timeout, for tests that wait for it to elapse.</summary>
    public static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(4);

    public static readonly RedisServerOptions SafeServerOptions = new() { AppendOnly = true };

    public static async Task<Diagnosis> RunAsync(string redis, TimeSpan? timeout = null)
    {
        await using var examination = Create(redis, timeout);
        return await examination.RunAsync(CancellationToken.None);
    }

    /// <summary>Asserts that the examination fails with exit code 69, and returns the message.</summary>
    public static async Task<string> ShouldBeUnavailableAsync(string redis, TimeSpan? timeout = null)
    {
        var failure = await Should.ThrowAsync<CommandException>(RunAsync(redis, timeout));
        failure.ExitCode.ShouldBe(ExitStatus.Unavailable);
        return failure.Message;
    }

    public static Examination Create(string redis, TimeSpan? timeout = null) =>
        new(new RedisLockOptions { ConnectionString = redis, OperationDeadline = timeout ?? TimeSpan.FromSeconds(30) }, "store", TimeProvider.System);

    public static Check GetCheck(this Diagnosis diagnosis, string id) => diagnosis.Checks.Single(check => check.Id == id);

    /// <summary>Asserts that only the expected checks found a problem. Timing-dependent checks can also produce warnings.</summary>
    public static void ShouldHaveOnly(this Diagnosis diagnosis, params (string Id, Status Status)[] expected) =>
        diagnosis.Checks
            .Where(check => check.Status > GetWorstToleratedStatus(check))
            .Select(check => (check.Id, check.Status))
            .ShouldBe(expected, DiagnosisText.FormatLines(diagnosis));

    public static async Task ShouldBeEmptyAsync(params IEnumerable<RedisServer> servers)
    {
        foreach (var server in servers)
            (await server.CliAsync("KEYS", "*")).Texts.ShouldBeEmpty();
    }

    private static Status GetWorstToleratedStatus(Check check) => TimingDependentChecks.Contains(check.Id) ? Status.Warning : Status.Ok;
}
