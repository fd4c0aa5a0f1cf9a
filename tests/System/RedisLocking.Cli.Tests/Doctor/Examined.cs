using RedisLocking.Cli.Doctor;
using RedisLocking.Cli.Output;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Doctor;

/// <summary>Runs the examination in this process, which costs less than a start of the tool.</summary>
internal static class Examined
{
    /// <summary>The checks whose outcome depends on the speed of this machine.</summary>
    private static readonly string[] Timed = ["latency", "replica-acks"];

    /// <summary>A timeout for tests that must wait until it has passed.</summary>
    public static readonly TimeSpan Short = TimeSpan.FromSeconds(4);

    public static readonly RedisServerOptions Safe = new() { AppendOnly = true };

    public static async Task<Diagnosis> RunAsync(string redis, TimeSpan? timeout = null)
    {
        await using var examination = Begin(redis, timeout);
        return await examination.RunAsync(CancellationToken.None);
    }

    /// <summary>Returns why the examination has ended with exit code 69.</summary>
    public static async Task<string> UnavailableAsync(string redis, TimeSpan? timeout = null)
    {
        var failure = await Should.ThrowAsync<FailedException>(RunAsync(redis, timeout));
        failure.ExitCode.ShouldBe(69);
        return failure.Message;
    }

    public static Examination Begin(string redis, TimeSpan? timeout = null) =>
        new(new RedisLockOptions { ConnectionString = redis, OperationDeadline = timeout ?? TimeSpan.FromSeconds(30) }, "store", TimeProvider.System);

    public static Check Check(this Diagnosis diagnosis, string id) => diagnosis.Checks.Single(check => check.Id == id);

    /// <summary>All other checks must be ok, or skipped because they do not apply.</summary>
    public static void ShouldHaveOnly(this Diagnosis diagnosis, params (string Id, Status Status)[] expected) =>
        diagnosis.Checks.Where(check => check.Status > (Timed.Contains(check.Id) ? Status.Warning : Status.Ok)).Select(check => (check.Id, check.Status))
            .ShouldBe(expected, DiagnosisText.Lines(diagnosis));

    public static async Task ShouldBeEmptyAsync(params IEnumerable<RedisServer> servers)
    {
        foreach (var server in servers)
            (await server.CliAsync("KEYS", "*")).Texts.ShouldBeEmpty();
    }
}
