using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Service;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;
using static RedisLocking.Cli.Tests.Driving.ScriptedService;

namespace RedisLocking.Cli.Tests.Service;

/// <summary>Tests a proxy that rewrites the lock name in the path, with a service version that doesn't restore it.</summary>
public sealed class ChangedNameTests
{
    private static readonly string[] Commands = ["acquire", "campaign", "status", "break", "job"];

    public static TheoryData<string, string, bool> Cases =>
    [
        .. from command in Commands
           from name in (string[])["https://example.com/a", "a/../b"]
           from hasJobs in (bool[])[true, false]
           select (command, name, hasJobs),
    ];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Commands_do_not_affect_the_lock_with_the_rewritten_name(string command, string name, bool hasJobs)
    {
        await using var service = new ScriptedService(request => request.Path switch
        {
            _ when request.Path.StartsWith("/v1/jobs/", StringComparison.Ordinal) && hasJobs => new Response(200, """{"name":"b"}"""),
            _ when request.Path.EndsWith("service", StringComparison.Ordinal) => new Response(200, """{"version":"0.1.0"}"""),
            _ => Problem(404, "not-found"),
        });

        var failure = await Should.ThrowAsync<CommandException>(() => RunAsync(service, command, name));

        failure.ExitCode.ShouldBe(ExitStatus.Usage);
        failure.Message.ShouldContain("a proxy changes the path", Case.Sensitive);
        service.Requests.Count.ShouldBe(hasJobs ? 1 : 2);
        service.Requests.ShouldAllBe(request => request.Method == "GET");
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
    public async Task Service_without_jobs_accepts_any_name_when_no_proxy_rewrites_it()
    {
        var acquired = Acquired with { Body = Acquired.Body.Replace("job", "a//b", StringComparison.Ordinal) };
        await using var service = new ScriptedService(request => request.Method == "GET" ? Problem(404, "not-found") : acquired);

        await RunAsync(service, "acquire", "a//b");

        service.Requests.Select(request => request.Path).ShouldBe(["/v1/jobs/a%2F%2Fb", "/v1/%2Fservice", "/v1/locks/a%2F%2Fb"]);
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
