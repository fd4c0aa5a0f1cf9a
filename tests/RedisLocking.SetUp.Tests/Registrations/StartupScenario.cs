namespace RedisLocking.SetUp.Tests.Registrations;

/// <summary>Describes the registrations of a generated application. The seed also determines their order.</summary>
internal sealed record StartupScenario(int Seed)
{
    public enum ContextKind
    {
        Scoped,
        Singleton,
        SingletonOptions,
        Pool,
        Factory,
        PooledFactory,
        TransientFactoryMethod,
        ApplicationOptions,
    }

    public ContextKind FencedContext { get; private init; }

    public ContextKind OtherContext { get; private init; }

    public bool UsesTestLocking { get; private init; }

    public bool UsesContextBeforeStart { get; private init; }

    public bool IsWebApplication { get; private init; }

    public bool HasFencedRequests { get; private init; }

    public bool HasJob { get; private init; }

    public bool HasElection { get; private init; }

    public static StartupScenario Generate(int seed)
    {
        var random = new Random(seed);
        var kinds = Enum.GetValues<ContextKind>();
        return new StartupScenario(seed)
        {
            FencedContext = kinds[seed % kinds.Length],
            OtherContext = kinds[random.Next(kinds.Length)],
            UsesTestLocking = IsChosen(percent: 25),
            UsesContextBeforeStart = IsChosen(percent: 25),
            IsWebApplication = IsChosen(percent: 30),
            HasFencedRequests = IsChosen(percent: 60),
            HasJob = IsChosen(percent: 50),
            HasElection = IsChosen(percent: 50),
        };

        bool IsChosen(int percent) => random.Next(100) < percent;
    }
}
