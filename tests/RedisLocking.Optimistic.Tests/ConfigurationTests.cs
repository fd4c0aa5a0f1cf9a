using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RedisLocking.Optimistic.Tests;

[Tier.Unit]
public sealed class ConfigurationTests
{
    [Theory]
    [InlineData("", null, 2000, "KeyPrefix must be 1 to 128 characters")]
    [InlineData("a{b", null, 2000, "KeyPrefix must be 1 to 128 characters")]
    [InlineData("store", "", 2000, "Partition must be 1 to 128 characters")]
    [InlineData("store", "a}b", 2000, "Partition must be 1 to 128 characters")]
    [InlineData("store", null, 5, "OperationDeadline is 00:00:00.0050000; it must be between 10 ms and 1 min")]
    public async Task Invalid_store_option_fails_startup_with_its_name_in_the_message(string prefix, string? partition, int deadline, string message)
    {
        void Configure(RedisStoreOptions options)
        {
            options.KeyPrefix = prefix;
            options.Partition = partition;
            options.OperationDeadline = TimeSpan.FromMilliseconds(deadline);
        }

        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddRedisOptimisticStore("127.0.0.1:1", Configure);
        using var host = builder.Build();
        (await Should.ThrowAsync<OptionsValidationException>(host.StartAsync())).Message.ShouldContain($"RedisStoreOptions.{message}");

        var directOptions = new RedisStoreOptions { ConnectionString = "127.0.0.1:1" };
        Configure(directOptions);
        Should.Throw<ArgumentException>(() => new RedisVersionedStore(directOptions)).Message.ShouldContain(message);
    }

    [Fact]
    public async Task Each_registration_method_registers_the_expected_store_type()
    {
        await using var redis = new ServiceCollection().AddRedisOptimisticStore("127.0.0.1:1").BuildServiceProvider();
        redis.GetRequiredService<IVersionedStore>().ShouldBeOfType<RedisVersionedStore>();

        await using var memory = new ServiceCollection()
            .AddInMemoryOptimisticStore(options => options.SerializerOptions.WriteIndented = true).BuildServiceProvider();
        var store = memory.GetRequiredService<IVersionedStore>().ShouldBeOfType<InMemoryVersionedStore>();
        store.SerializerOptions.WriteIndented.ShouldBeTrue();
    }

    [Fact]
    public async Task Store_options_are_bound_from_a_configuration_section()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Store:ConnectionString"] = "127.0.0.1:1",
            ["Store:KeyPrefix"] = "shop",
            ["Store:Partition"] = "all",
            ["Store:OperationDeadline"] = "00:00:00.250",
        }).Build();
        await using var services = new ServiceCollection().AddRedisOptimisticStore(configuration.GetSection("Store")).BuildServiceProvider();

        services.GetRequiredService<IVersionedStore>().ShouldBeOfType<RedisVersionedStore>();
        var options = services.GetRequiredService<IOptions<RedisStoreOptions>>().Value;
        options.ConnectionString.ShouldBe("127.0.0.1:1");
        options.KeyPrefix.ShouldBe("shop");
        options.Partition.ShouldBe("all");
        options.OperationDeadline.ShouldBe(TimeSpan.FromMilliseconds(250));
    }

    [Fact]
    public async Task Keyed_stores_have_separate_data_and_options()
    {
        var orders = new ConfigurationBuilder().AddInMemoryCollection(new Dictionary<string, string?> { ["ConnectionString"] = "127.0.0.1:1" }).Build();
        await using var services = new ServiceCollection()
            .AddKeyedRedisOptimisticStore("redis", "127.0.0.1:1")
            .AddKeyedRedisOptimisticStore("orders", orders)
            .AddKeyedInMemoryOptimisticStore(1, options => options.SerializerOptions.WriteIndented = true)
            .AddKeyedInMemoryOptimisticStore("1")
            .BuildServiceProvider();

        services.GetRequiredKeyedService<IVersionedStore>("redis").ShouldBeOfType<RedisVersionedStore>();
        services.GetRequiredKeyedService<IVersionedStore>("orders").ShouldBeOfType<RedisVersionedStore>();
        var storeWithIntegerKey = services.GetRequiredKeyedService<IVersionedStore>(1);
        var storeWithStringKey = services.GetRequiredKeyedService<IVersionedStore>("1");
        storeWithIntegerKey.SerializerOptions.WriteIndented.ShouldBeTrue();
        storeWithStringKey.SerializerOptions.WriteIndented.ShouldBeFalse();
        await storeWithIntegerKey.PutAsync("a", 1);
        (await storeWithStringKey.GetAsync<int>("a")).ShouldBeNull();
        services.GetService<IVersionedStore>().ShouldBeNull();
    }

    [Fact]
    public async Task Invalid_option_of_a_keyed_store_fails_startup()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddRedisOptimisticStore("127.0.0.1:1").AddKeyedRedisOptimisticStore("orders", "127.0.0.1:1", options => options.KeyPrefix = "");
        using var host = builder.Build();

        (await Should.ThrowAsync<OptionsValidationException>(host.StartAsync())).Message.ShouldContain("RedisStoreOptions.KeyPrefix");
    }

    [Fact]
    public void Store_without_a_Redis_connection_reports_the_missing_setting()
    {
        Should.Throw<ArgumentException>(() => new RedisVersionedStore(new RedisStoreOptions())).Message.ShouldContain("ConnectionString is not set");
        using var services = new ServiceCollection().AddRedisOptimisticStore().BuildServiceProvider();
        Should.Throw<InvalidOperationException>(services.GetRequiredService<IVersionedStore>).Message.ShouldContain("has no Redis");
    }
}
