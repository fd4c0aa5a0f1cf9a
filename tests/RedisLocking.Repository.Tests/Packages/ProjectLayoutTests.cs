namespace RedisLocking.Repository.Tests.Packages;

/// <summary>Verifies that RL0010 finds the implementation assembly of a referenced project. It depends on where the SDK writes that file.</summary>
[Collection(nameof(SharedClone))]
[Tier.System]
public sealed class ProjectLayoutTests(PackedClone clone)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task RL0010_reports_a_host_that_maps_the_locked_endpoints_of_another_project(bool usesArtifactsOutput)
    {
        var folder = clone.CreateEmptyFolder($"Layered.{usesArtifactsOutput}");
        await WriteAsync("Directory.Build.props",
            $"""
            <Project>
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <UseArtifactsOutput>{(usesArtifactsOutput ? "true" : "false")}</UseArtifactsOutput>
                <RestoreSources>{clone.Packages.FullName}</RestoreSources>
              </PropertyGroup>
            </Project>
            """);
        await WriteAsync("Orders/Orders.csproj",
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup><OutputType>Library</OutputType></PropertyGroup>
              <ItemGroup><PackageReference Include="RedisLocking.Abstractions" Version="{PackedClone.Version}" /></ItemGroup>
            </Project>
            """);

        // The compiler of the analyzer tests doesn't support extension blocks, so one is tested here.
        await WriteAsync("Orders/Orders.cs",
            """
            public static class Orders
            {
                public static void MapOrders(this WebApplication app) => app.MapPost("/", [RedisLocking.Locked("a")] () => 1);

                extension(WebApplication app)
                {
                    public void MapRefunds() => app.MapPut("/", [RedisLocking.Locked("a")] () => 1);
                }
            }
            """);
        await WriteAsync("Host/Host.csproj",
            """<Project Sdk="Microsoft.NET.Sdk.Web"><ItemGroup><ProjectReference Include="../Orders/Orders.csproj" /></ItemGroup></Project>""");
        await WriteAsync("Host/Program.cs", "var app = WebApplication.Create(); app.MapOrders(); app.MapRefunds();");

        var (exitCode, output) = await clone.TryRunAsync(folder, "dotnet build Host");

        exitCode.ShouldNotBe(0);
        output.ShouldContain("error RL0010: The services that enforce [Locked] in MapOrders");
        output.ShouldContain("error RL0010: The services that enforce [Locked] in MapRefunds");

        Task WriteAsync(string path, string text)
        {
            var file = new FileInfo(Path.Combine(folder, path));
            file.Directory!.Create();
            return File.WriteAllTextAsync(file.FullName, text, TestContext.Current.CancellationToken);
        }
    }
}
