using System.Collections;
using System.Reflection;
using System.Text.RegularExpressions;
using Autofac.Extensions.DependencyInjection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Matrix.Tests.Cells;
using RedisLocking.Matrix.Tests.Handlers;

namespace RedisLocking.Matrix.Tests.Applications;

/// <summary>Contains the response to a request, and the value that the handler received each time it ran.</summary>
internal sealed partial record RequestOutcome(int Status, string? ContentType, string Body, object?[] Runs, int FilterCalls)
{
    /// <summary>Gets the names of the locks that the handler held.</summary>
    public string[] HeldLocks { get; init; } = [];

    /// <summary>Gets the names of the locks that the asynchronous validator held.</summary>
    public string[] ValidatorLocks { get; init; } = [];

    public bool IsAccepted => Status is >= 200 and < 400;

    public bool Matches(RequestOutcome other) =>
        (Status, ContentType, RemoveTraceId(Body), FilterCalls) == (other.Status, other.ContentType, RemoveTraceId(other.Body), other.FilterCalls)
        && StructuralComparisons.StructuralEqualityComparer.Equals(Runs, other.Runs);

    public override string ToString() => $"{Status} [{ContentType}] {Body} ({FilterCalls} filter calls)";

    private static string RemoveTraceId(string body) => TraceIdRegex().Replace(body, "");

    [GeneratedRegex("\"trace_?Id\":\"[^\"]*\"", RegexOptions.IgnoreCase, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex TraceIdRegex();
}

/// <summary>Runs the application of a plan on a test server, with or without RedisLocking.</summary>
internal sealed class RunningApplication : IAsyncDisposable
{
    private readonly Probe _probe = new();
    private readonly WebApplication _app;
    private readonly HandlerMapper _mapping;
    private HttpClient? _client;

    public RunningApplication(Plan plan, Assembly handlers, bool usesLocking)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = "Production" });
        builder.WebHost.UseTestServer();
        builder.Logging.AddProvider(Log);
        builder.Services.AddSingleton(_probe);
        Frameworks.Add(builder.Services, plan, handlers);
        if (plan.Application.Container is Container.Autofac)
            builder.Host.UseServiceProviderFactory(new AutofacServiceProviderFactory());

        List<ServiceDescriptor> registeredBefore = [.. builder.Services];
        if (usesLocking)
            builder.AddRedisLocks().Services.AddInMemoryLocking();
        RegistrationChanges = [.. Registrations.FindChanges(registeredBefore, builder.Services)];

        _app = builder.Build();
        _mapping = new(plan, handlers, Calls, usesLocking);
    }

    public IReadOnlyList<string> RegistrationChanges { get; }

    public CallCounts Calls { get; } = new();

    public StartupLog Log { get; } = new();

    public ILockProvider Locks => _app.Services.GetRequiredService<ILockProvider>();

    public async Task StartAsync()
    {
        _app.UseRequestLocalization(options => options.AddSupportedCultures(Values.FractionCulture));
        _mapping.Apply(_app);
        await _app.StartAsync();
        Log.StopRecording();
        _client = _app.GetTestClient();
    }

    public async Task<RequestOutcome> SendAsync(TestRequest request)
    {
        using var message = request.ToMessage();
        try
        {
            using var response = await _client!.SendAsync(message);
            var body = await response.Content.ReadAsStringAsync();
            return TakeOutcome((int)response.StatusCode, response.Content.Headers.ContentType?.ToString(), body);
        }
        catch (Exception failure)
        {
            // The test server rethrows an exception for which a real server would return 500.
            return TakeOutcome(500, contentType: null, $"{failure.GetType().Name}: {failure.Message}");
        }
    }

    public Task<string> GetOpenApiAsync() => _client!.GetStringAsync("/openapi/v1.json");

    public async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        await _app.DisposeAsync();
    }

    private RequestOutcome TakeOutcome(int status, string? contentType, string body)
    {
        var values = _probe.TakeValues();
        var filterCalls = _probe.TakeFilterCalls();
        return new(status, contentType, body, values, filterCalls) { HeldLocks = _probe.TakeHeldLocks(), ValidatorLocks = _probe.TakeValidatorLocks() };
    }
}
