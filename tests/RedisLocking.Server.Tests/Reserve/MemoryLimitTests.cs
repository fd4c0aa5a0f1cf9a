using Microsoft.Extensions.Options;
using RedisLocking.Server.Reserve;
using RedisLocking.Server.Stores;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Reserve;

/// <summary>Tests the <c>Store:MemoryLimit</c> setting.</summary>
[Tier.Unit]
public sealed class MemoryLimitTests
{
    private static readonly ServerMemory Server = new("redis:6379", Used: 0, Max: 200_000_000);

    [Theory]
    [InlineData("75%", 150_000_000)]
    [InlineData(" 62.5 % ", 125_000_000)]
    [InlineData("150m", 150_000_000)]
    [InlineData("150mb", 157_286_400)]
    [InlineData("150 MB", 157_286_400)]
    [InlineData("150Mi", 157_286_400)]
    [InlineData("1,5 GiB", 1_610_612_736)]
    [InlineData("2048kb", 2_097_152)]
    public void Memory_limit_is_parsed_from_a_percentage_or_a_size(string text, long bytes) =>
        MemoryLimit.Parse(text).ShouldNotBeNull().GetBytes(Server).ShouldBe(bytes);

    [Theory]
    [InlineData("75")]
    [InlineData("0.75")]
    [InlineData("0%")]
    [InlineData("100%")]
    [InlineData("-5%")]
    [InlineData("0mb")]
    [InlineData("1,500mb")]
    [InlineData("99999999999999999999gb")]
    public void Parsing_an_invalid_memory_limit_returns_null(string text) => MemoryLimit.Parse(text).ShouldBeNull();

    [Fact]
    public void Memory_limit_is_effective_only_below_maxmemory()
    {
        MemoryLimit.Parse("199m")!.FindWarning(Server).ShouldBeNull();
        MemoryLimit.Parse("200m")!.FindWarning(Server).ShouldNotBeNull().ShouldContain("not below the maxmemory");
    }

    [Theory]
    [InlineData("127.0.0.1:1", "75", "such as 75%, or a size such as 150mb or 2gb; it is '75'.")]
    [InlineData("", "75%", "Store:MemoryLimit is set, but Redis:ConnectionString is not.")]
    public async Task Startup_fails_with_an_invalid_memory_limit(string connectionString, string limit, string expected)
    {
        var exception = await Should.ThrowAsync<OptionsValidationException>(
            () => TestService.StartAsync($"Redis:ConnectionString={connectionString}", $"Store:MemoryLimit={limit}"));

        exception.Message.ShouldContain(expected);
    }
}
