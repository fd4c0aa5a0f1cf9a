namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Verifies that an application that installs only an adapter also gets the analyzers, which are in a dependency of the adapter.</summary>
[Collection(nameof(SharedClone))]
[Tier.System]
public sealed class AnalyzerPackageTests(PackedClone clone)
{
    [Fact]
    public async Task Installing_only_the_ASP_NET_Core_package_enables_the_analyzers()
    {
        var output = await clone.BuildAsync("RedisLocking.AspNetCore", "Microsoft.NET.Sdk.Web",
            """
            using RedisLocking;

            public static class Endpoints
            {
                public static void Map(WebApplication app)
                {
                    app.MapPost("/a/{id}", [Locked("a:{id")] (string id) => id);
                    app.MapPost("/b/{id}", [Locked("b:{route:key}")] (string id) => id);
                    app.MapPost("/c/{id}", [Locked("c:{id|lower}")] (string id) => id);
                    app.MapPost("/d", async (ILockProvider locks) => { await locks.Mutex("d").AcquireAsync(TimeSpan.Zero); });
                    app.MapPost("/e", async (ILockProvider locks) => { await using var lease = await locks.Mutex("e").TryAcquireAsync(); });
                }
            }
            """);

        GetDiagnostics(output).ShouldBe(
            ["Program.cs(7,error RL0001", "Program.cs(8,warning RL0002", "Program.cs(10,warning RL0003", "Program.cs(11,warning RL0004"],
            ignoreOrder: true,
            output);
    }

    [Fact]
    public async Task Installing_only_the_MediatR_package_enables_the_analyzers()
    {
        var output = await clone.BuildAsync("RedisLocking.MediatR", "Microsoft.NET.Sdk",
            """
            using MediatR;
            using RedisLocking;

            [Locked("pay:{Idd}")]
            public sealed record Pay(string Id) : IRequest;

            [Locked("refund:{Id}")]
            public sealed record Refund(string Id) : IRequest;
            """);

        GetDiagnostics(output).ShouldBe(["Program.cs(4,warning RL0002"], output);
    }

    [Fact]
    public async Task Abstractions_package_contains_the_analyzers_and_their_code_fixes_and_documentation()
    {
        await using var package = clone.Open("RedisLocking.Abstractions");
        var files = package.Entries.Select(entry => entry.FullName).ToList();
        files.Where(file => file.StartsWith("analyzers/", StringComparison.Ordinal))
            .ShouldBe(["analyzers/dotnet/cs/RedisLocking.Analyzers.dll", "analyzers/dotnet/cs/RedisLocking.Analyzers.CodeFixes.dll"], ignoreOrder: true);
        files.ShouldContain("docs/analyzers.md");
    }

    // The source of Polyfill is compiled into the analyzers, and its license requires the notice in every copy.
    [Fact]
    public async Task Abstractions_package_contains_the_license_of_Polyfill()
    {
        await using var package = clone.Open("RedisLocking.Abstractions");
        using var reader = new StreamReader(await package.GetEntry("THIRD-PARTY-NOTICES.txt").ShouldNotBeNull().OpenAsync());
        var notices = await reader.ReadToEndAsync();

        notices.ShouldContain("==== Polyfill");
        notices.ShouldContain("Copyright (c) Simon Cropp");
        notices.ShouldContain("Permission is hereby granted");
    }

    // A build prints each diagnostic twice: when it occurs, and in the summary.
    private static IEnumerable<string> GetDiagnostics(string output) =>
        output.Split('\n')
            .Where(line => line.Contains(" RL0", StringComparison.Ordinal))
            .Select(ShortenDiagnostic)
            .Distinct();

    // Converts "/app/Program.cs(7,40): error RL0001: The message" to "Program.cs(7,error RL0001".
    private static string ShortenDiagnostic(string line)
    {
        var locationStart = line.IndexOf("Program.cs(", StringComparison.Ordinal);
        var fileAndLine = line[locationStart..].Split(',')[0];
        var severityAndId = line.Split(": ")[1];
        return $"{fileAndLine},{severityAndId}";
    }
}
