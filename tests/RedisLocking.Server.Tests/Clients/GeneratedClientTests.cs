using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Clients;

/// <summary>Tests that clients generated from the OpenAPI document compile and can acquire, renew and release a lock.</summary>
[Tier.System]
public sealed class GeneratedClientTests(ClientTools tools, RedisServerFixture redis)
{
    private const string Name = "order/42";

    private const string KiotaProject = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <TargetFramework>net11.0</TargetFramework>
            <ImplicitUsings>enable</ImplicitUsings>
            <Nullable>enable</Nullable>
            <UseSharedCompilation>false</UseSharedCompilation>
          </PropertyGroup>
          <ItemGroup>
            <PackageReference Include="Microsoft.Kiota.Bundle" Version="2.1.2" />
          </ItemGroup>
        </Project>
        """;

    [Fact]
    public async Task Client_generated_by_openapi_typescript_acquires_renews_and_releases_a_lock()
    {
        await using var service = await TestService.StartAsync(redis.Server);
        using var folder = new WorkFolder();
        folder.Write("openapi.json", (await service.Http.GetAsync("/openapi/v1.json")).Text);
        var generator = Path.Combine(await tools.GetModulesPathAsync(), "openapi-typescript", "bin", "cli.js");
        (await folder.RunAsync("node", [generator, "openapi.json", "--output", "locks.d.ts"])).ShouldSucceed();

        var script = await tools.CompileTypeScriptAsync(folder, DocumentedClient.Read("Generated clients", "ts"));
        var run = await folder.RunAsync("node", [script], service.Address);

        await ShouldHaveAcquiredAndReleasedAsync(service, run);
    }

    [Fact]
    public async Task Client_generated_by_Kiota_acquires_renews_and_releases_a_lock()
    {
        await using var service = await TestService.StartAsync(redis.Server);
        using var folder = new WorkFolder();
        folder.Write("openapi.json", (await service.Http.GetAsync("/openapi/v1.json")).Text);
        var generation = await folder.RunAsync(
            await tools.GetKiotaPathAsync(),
            ["generate", "--language", "CSharp", "--openapi", "openapi.json", "--class-name", "LockClient", "--namespace-name", "Locks", "--output", "Locks"]);
        generation.ShouldSucceed();
        generation.Output.ShouldNotContain("Could not create", customMessage: "Kiota skipped part of the document.");
        folder.Write("Client.csproj", KiotaProject);
        folder.Write("Program.cs", RepositoryRoot.Read("tests/RedisLocking.Server.Tests/Clients/KiotaProgram.cs"));
        (await folder.RunAsync("dotnet", ["build", "--nologo", "--output", "built"])).ShouldSucceed();

        var run = await folder.RunAsync("dotnet", ["built/Client.dll"], service.Address);

        await ShouldHaveAcquiredAndReleasedAsync(service, run);
    }

    private static async Task ShouldHaveAcquiredAndReleasedAsync(TestService service, CommandResult run)
    {
        run.ShouldSucceed();
        var events = (await service.Http.GetAsync($"/v1/history/{Name}")).Json.GetProperty("events").EnumerateArray().ToList();
        events.Select(lockEvent => lockEvent.GetProperty("type").GetString()).ShouldBe(["released", "granted"]);
        run.Output.ShouldContain($"token {events[1].GetProperty("token").GetInt64()} expires in 60");
        (await service.Http.GetAsync($"/v1/locks/{Name}")).Status.ShouldBe(HttpStatusCode.NotFound);
    }
}
