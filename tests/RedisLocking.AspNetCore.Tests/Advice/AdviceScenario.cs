using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Advice;

/// <summary>
/// Runs an application twice. The first run must log or throw the advice. In the second run, the callbacks receive true and follow the advice. A request
/// must then succeed, be protected, and cause no message.
/// </summary>
internal sealed record AdviceScenario(string Advice, Action<WebApplication, bool> Pipeline)
{
    public const string Route = "/orders/{id}";
    public const string FormName = "order";

    /// <summary>Gets the callback that registers the library.</summary>
    public Action<WebApplicationBuilder, bool> Setup { get; init; } = (builder, _) => AddLocks(builder);

    public Action<IServiceCollection, bool>? Services { get; init; }

    public string Path { get; init; } = "orders/7?key=7";

    public bool SendsForm { get; init; }

    /// <summary>Gets a function that determines whether the request has an <c>Idempotency-Key</c> header.</summary>
    public Func<bool, bool> SendsKey { get; init; } = _ => true;

    public static void AddLocks(WebApplicationBuilder builder) => builder.AddRedisLocks().Services.AddInMemoryLocking();

    public static void AddDatabase(IServiceCollection services, bool storesResponses = true)
    {
        services.AddSingleton<FakeLockProvider>();
        services.AddSingleton(provider => new RecordedDatabase(provider.GetRequiredService<FakeLockProvider>().ResponseStore));
        services.AddSingleton<IFencedWork>(new RecordedFenceAttribute());
        if (storesResponses)
            services.AddSingleton<IAnswerStore>(provider => provider.GetRequiredService<RecordedDatabase>());
    }

    public Task ShouldLockAsync(string name = "order:7") => VerifyAsync(HttpStatusCode.OK, async app =>
    {
        await using var held = await app.Services.GetRequiredService<ILockProvider>().Mutex(name).AcquireAsync(TimeSpan.Zero);
        using var response = await SendAsync(app, isFixed: true);
        response.StatusCode.ShouldBe(HttpStatusCode.Conflict);
    });

    public Task ShouldReplayAsync() => VerifyAsync(HttpStatusCode.OK, async app =>
    {
        using var response = await SendAsync(app, isFixed: true);
        response.IsReplay().ShouldBeTrue();
    });

    /// <summary>Verifies advice that rejects the request, or lets it run without protection.</summary>
    public Task ShouldReturnAsync(HttpStatusCode status) => VerifyAsync(status, async app =>
    {
        using var retry = await SendAsync(app, isFixed: true);
        retry.StatusCode.ShouldBe(status);
    });

    private async Task VerifyAsync(HttpStatusCode status, Func<WebApplication, Task> verifyProtection)
    {
        var logs = new RecordedLogs();
        var failure = await Record.ExceptionAsync(() => RunAsync(isFixed: false, logs, (_, _) => Task.CompletedTask));
        string.Join('\n', [failure?.Message, .. logs.FromLibrary(LogLevel.Information).Select(line => line.Text)]).ShouldContain(Advice, Case.Sensitive);

        var fixedLogs = new RecordedLogs();
        await RunAsync(isFixed: true, fixedLogs, async (app, response) =>
        {
            response.StatusCode.ShouldBe(status, await response.Content.ReadAsStringAsync());
            await verifyProtection(app);
        });
        fixedLogs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
        fixedLogs.FromLibrary(LogLevel.Information).ShouldNotContain(line => line.Text.Contains(Advice, StringComparison.Ordinal));
    }

    private async Task RunAsync(bool isFixed, RecordedLogs logs, Func<WebApplication, HttpResponseMessage, Task> verify)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = "Production", ApplicationName = typeof(Order).Assembly.GetName().Name });
        builder.WebHost.UseTestServer();
        builder.Logging.AddProvider(logs);
        builder.Services.AddRouting().AddSingleton<IDataProtectionProvider>(new EphemeralDataProtectionProvider());
        Setup(builder, isFixed);
        Services?.Invoke(builder.Services, isFixed);

        await using var app = builder.Build();
        Pipeline(app, isFixed);
        await app.StartAsync();
        using var response = await SendAsync(app, isFixed);
        await verify(app, response);
    }

    // The test server completes a response only after the pipeline has returned, so all messages are logged by then.
    private async Task<HttpResponseMessage> SendAsync(WebApplication app, bool isFixed)
    {
        using var http = app.GetTestClient();
        http.DefaultRequestHeaders.Add(FencingHeaders.Token, "1");
        if (SendsKey(isFixed))
            http.DefaultRequestHeaders.Add(IdempotentApp.Header, "a");

        using HttpContent content = SendsForm
            ? new FormUrlEncodedContent([new("number", "7"), new("_handler", FormName)])
            : JsonContent.Create(new Order(7, Coupon: null));
        return await http.PostAsync(Path, content);
    }
}

internal sealed record Order(int Number, string? Coupon);
