using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RedisLocking.Benchmarks.Requests;

internal enum StartupVariant { WithoutLibrary, WithoutAttributes, WithAttributes }

/// <summary>Hosts an application with many minimal APIs. It runs in a new process, serves one request, and prints the CPU time that it has used.</summary>
internal static class StartupApp
{
    public const string Verb = "startup-app";
    public const int Endpoints = 500;
    public const int LockedEndpoints = 5;

    public static async Task RunAsync(StartupVariant variant, string redis, TextWriter output)
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        if (variant is not StartupVariant.WithoutLibrary)
            AddLocks(builder, redis);

        await using var app = builder.Build();
        for (var index = 0; index < Endpoints; index++)
        {
            var isLocked = variant is StartupVariant.WithAttributes && index < LockedEndpoints;
            app.MapPost($"/orders{index}/{{id}}", isLocked ? CreateLockedHandler() : (int id, Order order) => order);
        }

        await app.StartAsync();

        // Without the library, ASP.NET Core builds the endpoints for the first request, so that request is part of the measurement.
        using var http = new HttpClient();
        using var body = new StringContent("""{"item":"book"}""", encoding: null, "application/json");
        using var response = await http.PostAsync($"{app.Urls.First()}/orders{Endpoints - 1}/7", body);
        response.EnsureSuccessStatusCode();

        await output.WriteLineAsync(Environment.CpuUsage.TotalTime.TotalMilliseconds.ToString(CultureInfo.InvariantCulture));
    }

    // These methods are separate, so that the variant without the library doesn't load its assemblies.
    private static void AddLocks(WebApplicationBuilder builder, string redis) => builder.AddRedisLocks(configure: options => options.ConnectionString = redis);

    private static Delegate CreateLockedHandler() => [Locked("order:{id}")] (int id, Order order) => order;

    private sealed record Order(string Item);
}
