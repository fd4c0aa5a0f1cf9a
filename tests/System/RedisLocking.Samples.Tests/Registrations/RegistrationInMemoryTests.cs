namespace RedisLocking.Samples.Tests.Registrations;

public sealed class RegistrationInMemoryTests : RegistrationContract
{
    protected override RegistrationApi Start() => new(new Dictionary<string, string>());
}
