using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace RedisLocking.InMemory.Tests.DependencyInjection;

[Tier.Unit]
public sealed class AddInMemoryLockingTests
{
    private readonly ServiceCollection _services = [];

    private enum Region
    {
        North,
        South,
    }

    [Fact]
    public void AddInMemoryLocking_registers_a_singleton_provider()
    {
        using var provider = _services.AddInMemoryLocking().BuildServiceProvider(validateScopes: true);
        using var scope = provider.CreateScope();

        var locks = provider.GetRequiredService<ILockProvider>();

        locks.ShouldBeOfType<InMemoryLockProvider>();
        scope.ServiceProvider.GetRequiredService<ILockProvider>().ShouldBeSameAs(locks);
    }

    [Fact]
    public async Task AddInMemoryLocking_uses_the_options_and_the_registered_clock()
    {
        var time = new FakeTimeProvider();
        _services.AddSingleton<TimeProvider>(time).AddInMemoryLocking(options => options.MaxHold = TimeSpan.FromSeconds(5));
        await using var provider = _services.BuildServiceProvider();
        var lease = await provider.GetRequiredService<ILockProvider>().Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        time.Advance(TimeSpan.FromSeconds(5));

        lease.Lost.IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public void AddInMemoryLocking_replaces_a_previously_registered_provider()
    {
        _services.AddSingleton<ILockProvider>(_ => throw new InvalidOperationException("The application's provider was created."));

        using var provider = _services.AddInMemoryLocking().BuildServiceProvider();

        provider.GetRequiredService<ILockProvider>().ShouldBeOfType<InMemoryLockProvider>();
    }

    [Fact]
    public async Task Invalid_options_fail_startup_with_the_option_name()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddInMemoryLocking(options => options.Ttl = TimeSpan.Zero);
        using var host = builder.Build();

        var exception = await Should.ThrowAsync<OptionsValidationException>(() => host.StartAsync());

        exception.Message.ShouldBe("InMemoryLockOptions.Ttl must be between 100 ms and 24 h; it is 00:00:00.");
    }

    [Fact]
    public async Task Invalid_options_of_a_keyed_provider_fail_startup()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddInMemoryLocking().AddKeyedInMemoryLocking("jobs", options => options.MaxHold = TimeSpan.FromMilliseconds(1));
        using var host = builder.Build();

        var exception = await Should.ThrowAsync<OptionsValidationException>(() => host.StartAsync());

        exception.Message.ShouldContain("InMemoryLockOptions.MaxHold must be at least 100 ms");
    }

    [Fact]
    public async Task Each_registered_administration_sees_only_the_locks_of_its_provider()
    {
        _services.AddInMemoryLocking().AddKeyedInMemoryLocking(Region.North);
        await using var provider = _services.BuildServiceProvider();
        await using var lease = await provider.GetRequiredKeyedService<ILockProvider>(Region.North).Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        (await provider.GetRequiredKeyedService<ILockAdministration>(Region.North).FindAsync("order:42")).ShouldNotBeNull();
        (await provider.GetRequiredService<ILockAdministration>().FindAsync("order:42")).ShouldBeNull();
    }

    [Fact]
    public async Task Keyed_providers_are_separate_and_have_their_own_options()
    {
        var time = new FakeTimeProvider();
        _services.AddSingleton<TimeProvider>(time)
            .AddKeyedInMemoryLocking(Region.North, options => options.MaxHold = TimeSpan.FromSeconds(1))
            .AddKeyedInMemoryLocking(Region.South);
        await using var provider = _services.BuildServiceProvider();
        var north = await provider.GetRequiredKeyedService<ILockProvider>(Region.North).Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var south = await provider.GetRequiredKeyedService<ILockProvider>(Region.South).Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        time.Advance(TimeSpan.FromSeconds(1));

        north.Lost.IsCancellationRequested.ShouldBeTrue();
        south.Lost.IsCancellationRequested.ShouldBeFalse();
        provider.GetService<ILockProvider>().ShouldBeNull();
    }

    [Fact]
    public async Task Disposing_the_container_disposes_the_provider()
    {
        var provider = _services.AddInMemoryLocking().BuildServiceProvider();
        var locks = provider.GetRequiredService<ILockProvider>();

        await provider.DisposeAsync();

        Should.Throw<ObjectDisposedException>(() => locks.Mutex("order:42"));
    }

    [Fact]
    public void Registration_methods_reject_null_arguments()
    {
        IServiceCollection nullServices = null!;

        Should.Throw<ArgumentNullException>(() => nullServices.AddInMemoryLocking()).ParamName.ShouldBe("services");
        Should.Throw<ArgumentNullException>(() => nullServices.AddKeyedInMemoryLocking("jobs")).ParamName.ShouldBe("services");
        Should.Throw<ArgumentNullException>(() => _services.AddKeyedInMemoryLocking(null!)).ParamName.ShouldBe("key");
    }
}
