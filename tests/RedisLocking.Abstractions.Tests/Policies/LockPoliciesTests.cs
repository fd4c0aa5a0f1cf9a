namespace RedisLocking.Abstractions.Tests.Policies;

[Tier.Unit]
public sealed class LockPoliciesTests
{
    private static readonly LockPolicy Patient = new() { Wait = TimeSpan.FromSeconds(5), Ttl = TimeSpan.FromSeconds(10), RetryAfter = TimeSpan.FromSeconds(3) };

    private readonly LockPolicies _policies = new LockPolicies().Add("patient", Patient).Add("Patient", new LockPolicy());

    [Fact]
    public void Policy_names_are_case_sensitive()
    {
        _policies.Get("patient").ShouldBeSameAs(Patient);
        _policies.Get("Patient").ShouldNotBe(Patient);
        _policies.Names.ShouldBe(["patient", "Patient"], ignoreOrder: true);
    }

    [Fact]
    public void Get_returns_the_default_policy_for_a_null_name()
    {
        _policies.Get(null).ShouldBe(new LockPolicy());
        _policies.Default = Patient;
        _policies.Get(null).ShouldBeSameAs(Patient);
    }

    [Fact]
    public void Policy_that_sets_Reject_differs_from_one_that_leaves_it_unset()
    {
        var rejecting = new LockPolicy { WhenValueIsMissing = WhenValueIsMissing.Reject };

        rejecting.ShouldNotBe(new LockPolicy());
        rejecting.ShouldBe(new LockPolicy { WhenValueIsMissing = WhenValueIsMissing.Reject });
    }

    [Fact]
    public void Get_rejects_an_unknown_name_and_lists_the_registered_policies()
    {
        Should.Throw<ArgumentException>(() => _policies.Get("PATIENT")).Message
            .ShouldStartWith("There is no lock policy 'PATIENT'. Use one of the registered policies ('Patient', 'patient')");
        Should.Throw<ArgumentException>(() => new LockPolicies().Get("x")).Message.ShouldStartWith("There is no lock policy 'x'. Register it with ");
    }

    [Fact]
    public void Duplicate_name_blank_name_or_null_policy_is_rejected()
    {
        Should.Throw<ArgumentException>(() => _policies.Add("patient", new LockPolicy())).Message.ShouldStartWith("A lock policy 'patient' already exists.");
        Should.Throw<ArgumentException>(() => _policies.Add(" ", new LockPolicy()));
        Should.Throw<ArgumentNullException>(() => _policies.Add("x", null!));
        Should.Throw<ArgumentNullException>(() => _policies.Default = null!);
    }

    [Fact]
    public void Attribute_resolves_to_the_policy_that_it_specifies()
    {
        _policies.For(new LockedAttribute("a")).ShouldBeSameAs(_policies.Default);
        _policies.For(new LockedAttribute("a") { Policy = "patient" }).ShouldBeSameAs(Patient);
        Should.Throw<ArgumentException>(() => _policies.For(new LockedAttribute("a") { Policy = "none" })).Message.ShouldContain("'none'");
    }

    [Fact]
    public void Wait_and_TTL_of_an_attribute_override_its_policy()
    {
        _policies.For(new LockedAttribute("a") { Policy = "patient", WaitMilliseconds = 0 }).ShouldBe(Patient with { Wait = TimeSpan.Zero });
        _policies.For(new LockedAttribute("a") { Policy = "patient", WaitMilliseconds = -1 }).Wait.ShouldBe(Timeout.InfiniteTimeSpan);
        _policies.For(new LockedAttribute("a") { TtlMilliseconds = 250 }).ShouldBe(new LockPolicy { Ttl = TimeSpan.FromMilliseconds(250) });
    }

    [Theory]
    [InlineData(-2, 1000, "WaitMilliseconds of [Locked] must be 0 or more, or -1 to wait until the lock is free; it is -2.")]
    [InlineData(0, 99, "TtlMilliseconds of [Locked] must be between 100 (100 ms) and 86,400,000 (24 h); it is 99.")]
    [InlineData(0, 86_400_001, "TtlMilliseconds of [Locked] must be between 100 (100 ms) and 86,400,000 (24 h); it is 86400001.")]
    public void Attribute_with_a_wait_or_TTL_out_of_range_is_rejected_with_the_property_name(int wait, int ttl, string message)
    {
        var attribute = new LockedAttribute("a") { WaitMilliseconds = wait, TtlMilliseconds = ttl };

        Should.Throw<ArgumentException>(() => _policies.For(attribute)).Message.ShouldBe(message);
    }

    [Fact]
    public void MinHold_of_an_attribute_overrides_its_policy()
    {
        _policies.Add("once", new LockPolicy { MinHold = TimeSpan.FromSeconds(2) });

        _policies.For(new LockedAttribute("a") { Policy = "once" }).Lease.MinHold.ShouldBe(TimeSpan.FromSeconds(2));
        _policies.For(new LockedAttribute("a") { Policy = "once", MinHoldMilliseconds = 0 }).Lease.MinHold.ShouldBe(TimeSpan.Zero);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(86_400_001)]
    public void Attribute_with_a_MinHold_out_of_range_is_rejected_with_the_property_name(int minHold) =>
        Should.Throw<ArgumentException>(() => _policies.For(new LockedAttribute("a") { MinHoldMilliseconds = minHold }))
            .Message.ShouldBe(FormattableString.Invariant($"MinHoldMilliseconds of [Locked] must be between 0 and 86,400,000 (24 h); it is {minHold}."));

    [Fact]
    public void Mode_and_permits_of_an_attribute_override_its_policy()
    {
        _policies.Add("reads", new LockPolicy { Mode = LockMode.Read }).Add("five", new LockPolicy { Permits = 5 });

        _policies.For(new LockedAttribute("a") { Mode = LockMode.Read }).ShouldBe(new LockPolicy { Mode = LockMode.Read });
        _policies.For(new LockedAttribute("a") { Policy = "reads", Mode = LockMode.Write }).Mode.ShouldBe(LockMode.Write);
        _policies.For(new LockedAttribute("a") { Policy = "reads", Mode = LockMode.Exclusive, Permits = 2 }).ShouldBe(new LockPolicy { Permits = 2 });
        _policies.For(new LockedAttribute("a") { Policy = "five", Permits = 6 }).Permits.ShouldBe(6);
        _policies.For(new LockedAttribute("a") { Policy = "five", Permits = 0, Mode = LockMode.Write }).ShouldBe(new LockPolicy { Mode = LockMode.Write });
        _policies.For(new LockedAttribute("a") { Policy = "five", WaitMilliseconds = 5 }).Permits.ShouldBe(5);
    }

    public static TheoryData<LockedAttribute, string> InvalidModesAndPermits => new()
    {
        { new LockedAttribute("a") { Permits = -1 }, "Permits of [Locked] must be 1 to 1,000,000, or 0 for no semaphore; it is -1." },
        { new LockedAttribute("a") { Permits = 1_000_001 }, "Permits of [Locked] must be 1 to 1,000,000, or 0 for no semaphore; it is 1000001." },
        { new LockedAttribute("a") { Mode = (LockMode)7 }, "Mode of [Locked] must be one of Exclusive, Read, Write; it is 7." },
        { new LockedAttribute("a") { Mode = LockMode.Read, Permits = 5 }, "Mode (Read) and Permits (5) cannot be combined" },
        { new LockedAttribute("a") { Policy = "five", Mode = LockMode.Write }, "Mode (Write) and Permits (5) cannot be combined" },
    };

    [Theory]
    [MemberData(nameof(InvalidModesAndPermits), DisableDiscoveryEnumeration = true)]
    public void Attribute_with_an_invalid_mode_or_permit_count_is_rejected(LockedAttribute attribute, string message)
    {
        _policies.Add("five", new LockPolicy { Permits = 5 });

        Should.Throw<ArgumentException>(() => _policies.For(attribute)).Message.ShouldStartWith(message);
    }
}
