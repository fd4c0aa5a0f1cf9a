namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>
/// Contains the source of a web application that sends itself <c>POST /</c>, and sends it again while <c>Work.Run</c> is running. It runs in a
/// separate process, because the startup checks inspect all loaded assemblies.
/// </summary>
/// <remarks>The first request waits for the second, so an idempotent endpoint must set its wait to zero.</remarks>
/// <param name="Services">The calls that follow <see cref="Provider"/>.</param>
/// <param name="Pipeline">Statements that use <c>app</c>.</param>
/// <param name="Types">Additional type declarations.</param>
internal sealed record Application(string Services = "", string Pipeline = "", string Types = "")
{
    /// <summary>A value for <see cref="Provider"/> that registers locks, but doesn't enable the attributes.</summary>
    public const string OnlyProvider = ".AddInMemoryLocking()";

    /// <summary>Gets the call that registers the lock provider.</summary>
    public string Provider { get; init; } =
        ".AddRedisLocks(configure: options => { options.ConnectionString = args[0]; options.OperationDeadline = TimeSpan.FromSeconds(20); })";

    /// <summary>Gets the statements that use <c>builder</c>, before the services are added.</summary>
    public string Builder { get; init; } = "";

    /// <summary>Gets the using directives and assembly attributes.</summary>
    public string Directives { get; init; } = "";

    /// <summary>Gets the source of a referenced class library named <c>Library</c>, if any.</summary>
    public string? Library { get; init; }

    /// <summary>Gets the source of a class library named <c>Contracts</c>, which both other projects reference, if any.</summary>
    public string? Contracts { get; init; }

    /// <summary>Gets a package that the application doesn't reference.</summary>
    public string? OmittedPackage { get; init; }

    /// <summary>Gets the name of the entry assembly.</summary>
    public string Name { get; init; } = "Shop";

    /// <summary>Gets a value indicating whether the process runs without ICU.</summary>
    public bool HasInvariantGlobalization { get; init; }

    /// <summary>Gets a value indicating whether the runtime reports that it can't generate code, as it does with native AOT.</summary>
    public bool DisablesDynamicCode { get; init; }

    /// <summary>Gets the expression that creates the content of each request.</summary>
    public string Content { get; init; } = "null";

    public string Source => $$"""
        using System;
        using System.Linq;
        using System.Net.Http;
        using System.Reflection;
        using System.Threading;
        using System.Threading.Tasks;
        using Microsoft.AspNetCore.Builder;
        using Microsoft.AspNetCore.Http;
        using Microsoft.Extensions.DependencyInjection;
        using RedisLocking;
        {{Directives}}

        var builder = WebApplication.CreateBuilder(
        [
            "--urls=http://127.0.0.1:0",
            "--Logging:LogLevel:Default=Warning",
            "--Logging:LogLevel:Microsoft.AspNetCore.Server.Kestrel=Error", // On a busy machine, Kestrel warns that its heartbeat is slow.
            "--hostBuilder:reloadConfigOnChange=false",
        ]);
        {{Builder}}
        builder.Services{{Provider}}{{Services}};
        string result;
        await using (var app = builder.Build())
        {
            {{Pipeline}}
            try
            {
                await app.StartAsync();
                Work.Http.BaseAddress = new Uri(app.Urls.First());
                result = $"first: {await Work.Send()}, duplicate: {Work.Duplicate}, runs: {Work.Runs}";
            }
            catch (InvalidOperationException failure)
            {
                result = $"no start: {failure.Message}";
            }
        }
        Console.WriteLine(result);

        public static class Work
        {
            public static readonly HttpClient Http = new() { DefaultRequestHeaders = { { "Idempotency-Key", "one" } } };
            public static int Runs, Duplicate;
            public static async Task<int> Send() => (int)(await Http.PostAsync("/", {{Content}})).StatusCode;
            public static async Task Run() { if (++Runs == 1) Duplicate = await Send(); }
        }
        {{Types}}
        """;
}
