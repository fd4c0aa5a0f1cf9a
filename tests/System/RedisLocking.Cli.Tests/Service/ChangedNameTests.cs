using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Service;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;
using static RedisLocking.Cli.Tests.Driving.ScriptedService;

namespace RedisLocking.Cli.Tests.Service;

/// <summary>Tests a proxy that rewrites the lock name in the path, and removes the header from which the service would restore it.</summary>
public sealed class ChangedNameTests
{
    private static readonly string[] Commands = ["acquire", "campaign", "status", "break", "job"];

    public static TheoryData<string, string, bool> Cases =>
    [
        .. from command in Commands
           from name in (string[])["https://example.com/a", "a/../b"]
           from leavesRoute in (bool[])[true, false]
           select (command, name, leavesRoute),
    ];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Commands_do_not_affect_the_lock_with_the_rewritten_name(string command, string name, bool leavesRoute)
    {
        await using var service = new ScriptedService(_ => leavesRoute ? Problem(404, "not-found") : new Response(200, """{"name":"b"}"""));

        var failure = await Should.ThrowAsync<CommandException>(() => RunAsync(service, command, name));

        failure.ExitCode.ShouldBe(ExitStatus.Usage);
        failure.Message.ShouldContain("a proxy changes the path", Case.Sensitive);
        service.Requests.ShouldHaveSingleItem().Method.ShouldBe("GET");
    }

    [Theory]
    [InlineData("acquire")]
    [InlineData("campaign")]
    public async Task Lease_acquired_under_a_rewritten_name_is_released(string command)
    {
        await using var service = new ScriptedService(request => request.Method == "DELETE" ? new Response(204) : Acquired);

        var failure = await Should.ThrowAsync<CommandException>(() => RunAsync(service, command, "Job"));

        failure.Message.ShouldContain("received the name 'job' instead of 'Job'");
        service.Requests[^1].Path.ShouldBe($"/v1/leases/{Handle}");
    }

    [Fact]
    public async Task Lock_list_response_is_not_interpreted_as_a_free_lock()
    {
        await using var service = new ScriptedService(
            request => new Response(200, request.Path.StartsWith("/v1/jobs/", StringComparison.Ordinal) ? """{"name":"/"}""" : """{"locks":[]}"""));

        (await Should.ThrowAsync<CommandException>(() => RunAsync(service, "status", "/"))).Message.ShouldContain("received the name '' instead of '/'");
    }

    [Fact]
    public async Task Name_that_cannot_be_verified_is_not_used()
    {
        await using var service = new ScriptedService(_ => new Response(404));

        await Should.ThrowAsync<LockUnavailableException>(() => RunAsync(service, "break", "a//b"));

        service.Requests.Select(request => request.Path).ShouldBe(["/v1/jobs/a%2F%2Fb"]);
    }

    private static async Task RunAsync(ScriptedService service, string command, LockName name)
    {
        await using var backend = new ServiceBackend(new Uri(service.Address), apiKey: null, _ => { }, TimeSpan.FromSeconds(30), TimeProvider.System);
        var request = new LockRequest(name, TimeSpan.FromHours(1), TimeSpan.Zero, "test");
        Task running = command switch
        {
            "acquire" => backend.AcquireAsync(request, CancellationToken.None),
            "campaign" => backend.AcquireAsync(request with { Kind = RequestKind.Leader, Value = "here" }, CancellationToken.None),
            "status" => backend.FindLockAsync(name, CancellationToken.None),
            "break" => backend.BreakAsync(name, leaseId: null, CancellationToken.None),
            _ => backend.Jobs.ReadAsync(name, CancellationToken.None),
        };
        await running.WithTestTimeout();
    }
}
